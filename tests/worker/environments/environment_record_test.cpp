// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/environments/environment_record.hpp"

#include "tests/support/temp_folder.hpp"
#include "worker/commands/start_command.hpp"
#include "worker/environments/entering.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>

using namespace coppice;

namespace {

/// Converts space-separated variables to the output format of `env -0`.
std::string as_env_output(std::string text) {
  std::ranges::replace(text, ' ', '\0');
  return text;
}

} // namespace

CAF_TEST(a command gets the activation but keeps its own variables) {
  const test::temp_folder top;
  auto folder = top.path() / "1/env";
  proto::EnvironmentRecord record;
  *record.mutable_activation() = activation_between(
    as_env_output("PATH=/bin JAVA=old GONE=1 SAME=1 SHLVL=1"),
    as_env_output("PATH=/e/bin:/build/x:/bin JAVA=new SAME=1 "
                  "SHLVL=2 OWN=e GPU=e LC_ALL=C TEMP=/build/t"),
    "/build");
  CAF_REQUIRE(write_environment_record(folder, record));
  proto::StartCommand x;
  add_variable(x, "PATH", "/mine");
  add_variable(x, "OWN", "mine");
  add_variable(x, "LANG", "de_DE");
  x.add_unset("GPU");
  enter_setup(folder, x);
  std::map<std::string, std::string> got;
  for (auto& y : x.environment())
    got[y.name()] = y.value();
  CAF_CHECK_EQUAL(got["PATH"] + ' ' + got["JAVA"] + ' ' + got["OWN"],
                  "/e/bin:/mine new mine");
  for (auto* name : {"SAME", "SHLVL", "GPU", "TEMP", "LC_ALL"})
    CAF_CHECK(!got.contains(name));
  CAF_CHECK(std::ranges::count(x.unset(), "GONE") == 1);
}

CAF_TEST(a virtual environment is outdated once its Python has changed) {
  const test::temp_folder top;
  auto folder = top.path() / "1/env";
  create_directories(folder / "bin");
  CAF_CHECK(is_setup_current(folder));
  std::ofstream{folder / "pyvenv.cfg"} << "";
  std::ofstream{top.path() / "python"} << "3.11";
  create_symlink(top.path() / "python", folder / "bin/python");
  CAF_CHECK(!is_setup_current(folder));
  CAF_REQUIRE(write_environment_record(folder, {}));
  CAF_CHECK(is_setup_current(folder));
  std::ofstream{top.path() / "python"} << "3.11.1";
  CAF_CHECK(!is_setup_current(folder));
}
