// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/environments/setup_file.hpp"

#include "config/environments/conda_file.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

proto::Environment setup_named(const std::string& name) {
  proto::Environment x;
  x.mutable_setup()->set_path("folder/" + name);
  return x;
}

/// Returns why the setup file *name* with the content *text* is refused.
std::string refusal_of(const std::string& name, const std::string& text) {
  auto okay = check_setup_text(setup_named(name), text);
  return okay ? "" : okay.error().message;
}

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

constexpr auto conda_lock = R"(version: 1
package:
- {name: app, manager: conda, platform: linux-64, url: "https://c/noarch/app-1-0.conda",
   dependencies: {z-lib: "*"}, hash: {md5: aa}, category: main}
- {name: z-lib, manager: conda, platform: linux-64, url: "https://c/linux-64/z-lib-1-0.conda",
   dependencies: {app: "*"}, hash: {sha256: bb}}
- {name: z-lib, manager: conda, platform: osx-arm64, url: "https://c/osx-arm64/z-lib-1-0.conda"}
- {name: tests, manager: conda, platform: linux-64, url: "https://c/noarch/tests-1-0.conda", category: dev}
- {name: pure, manager: pip, platform: linux-64, url: "https://p/pure.whl", hash: {sha256: cc}}
)";

} // namespace

CAF_TEST(the content of a file chooses the tool before its name) {
  auto tool = [](const char* name, const char* text) {
    return std::string{tool_by_content(setup_named(name), text)};
  };
  CAF_CHECK_EQUAL(tool("spec.txt", "# platform: linux-64\n@EXPLICIT\n"),
                  "conda");
  CAF_CHECK_EQUAL(tool("environment", "---\nname: a\ndependencies: [b]"),
                  "conda");
  CAF_CHECK_EQUAL(tool("prod.lock", "# generated\nnumpy==2.0\n"), "python");
  CAF_CHECK_EQUAL(tool("prod.lock", conda_lock), "conda");
  CAF_CHECK_EQUAL(tool("uv.lock", "version = 1\n"), "uv");
  CAF_CHECK_EQUAL(tool("a.txt", "namedlist\n"), "python");
  CAF_CHECK_EQUAL(tool("a.sh", "cat <<E\n@EXPLICIT\ndependencies:\nE"), "sh");
}

CAF_TEST(editable installs are refused) {
  for (std::string line : {"-e .", "-e.", "--editable=.", "  -e ."}) {
    CAF_CHECK(mentions(refusal_of("a.txt", line), "editable"));
    CAF_CHECK(
      mentions(refusal_of("a.yml", "dependencies: [{pip: ['" + line + "']}]"),
               "editable"));
  }
  for (auto* line : {"einops", "--extra-index-url x", "# -e .", ""})
    CAF_CHECK_EQUAL(refusal_of("a.txt", line), "");
}

CAF_TEST(a conda file is refused if a tool would skip a part of it) {
  for (auto [text, cause] :
       {std::pair{"dependencies:\n  -tool\n",
                  "line 2: 'dependencies' must be a list"},
        {"dependencies:\n  - python: 3.12\n", "line 2: this is not a package"},
        {"dependencies: [a]\npip: [b]\n", "line 2: 'pip' must be one of"},
        {"dependencies: [a]\ndependencies: [b]\n", "given twice"},
        {"dependencies:\n  - pip: b\n", "'pip' must be a list"},
        {"dependencies: [a]\nvariables: [B=1]\n", "'variables' must have"},
        {"dependencies: [a\n", "not valid YAML"},
        {"dependences: [a]\n", "needs 'dependencies'"}})
    CAF_CHECK(mentions(refusal_of("a.yml", text), cause));
  CAF_CHECK(
    mentions(refusal_of("Cargo.lock", "version = 3"), "is not for conda"));
  for (auto* text : {"dependencies: []", "dependencies:", conda_lock})
    CAF_CHECK_EQUAL(refusal_of("a.yml", text), "");
}

CAF_TEST(the pip section and the variables are taken out of a conda file) {
  auto x = read_conda_file(
             "channels: [c]\ndependencies:\n- c::NumPy>=2\n- __cuda\n"
             "- sel(win): w\n- pip: [a==1, -r more.txt]\nvariables: {N: 01}",
             "linux-64")
             .value();
  CAF_CHECK(x.packages == std::vector<std::string>{"numpy"});
  CAF_CHECK_EQUAL(x.pip_requirements, "a==1\n-r more.txt\n");
  CAF_CHECK_EQUAL(x.variables.at("N"), "01");
  CAF_CHECK(mentions(x.text, "- pip\n") && mentions(x.text, "sel(win)"));
  CAF_CHECK(!mentions(x.text, "more.txt") && !x.is_locked);
}

CAF_TEST(a lock becomes an explicit list for one platform) {
  auto x = read_conda_file(conda_lock, "linux-64").value();
  CAF_CHECK_EQUAL(x.text, "@EXPLICIT\nhttps://c/linux-64/z-lib-1-0.conda#bb\n"
                          "https://c/noarch/app-1-0.conda#aa\n"
                          "# pip pure @ https://p/pure.whl#sha256=cc\n");
  CAF_CHECK((x.packages == std::vector<std::string>{"z-lib", "app"}));
  CAF_CHECK_EQUAL(x.pip_requirements, "pure @ https://p/pure.whl#sha256=cc\n");
  for (auto& text : {std::string{conda_lock}, x.text})
    CAF_CHECK(mentions(read_conda_file(text, "linux-aarch64").error().message,
                       "it is locked for linux-64"));
}

CAF_TEST(a lock of uv must have the dependencies of its project) {
  auto check = [](const std::string& list) {
    return check_uv_project(
      R"(requires-dist = [{ name = "a-b", specifier = ">=1.0,<2025.1" },
      { name = "own", git = "u" }])",
      "[project]\ndependencies = [" + list + "]");
  };
  CAF_CHECK(
    check("'A_.b[x] <2025.01, >= 1.0', 'own==2', 'c; os_name == \"nt\"'"));
  for (auto* list : {"'a'", "'a-b>=1.1'", "'a-b<20'"})
    CAF_CHECK(!check(list));
}
