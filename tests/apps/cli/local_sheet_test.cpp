// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_sheet.hpp"

#include "apps/cli/local_definitions.hpp"
#include "files/equal_inputs.hpp"
#include "runtime/text/strings.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test;

namespace fs = std::filesystem;

namespace {

struct sheet_fixture : memory_cluster {
  sheet_fixture() {
    for (auto* name : {"lab/r/a", "lab/r/b", "lab/d/x", "lab/d/y", "lab/a"})
      write_text(top / name, name);
    write_text(top / "far/a", "far");
    write_text(top / "lab/sheet.csv", "");
  }

  /// Reads *text* as lab/sheet.csv, and stores the files of these inputs.
  result<proto::TaskSpec> submit(const std::string& text,
                                 const std::vector<std::string>& inputs) {
    proto::TaskSpec out;
    auto& files = *out.mutable_exec()->mutable_files();
    for (auto& path : inputs)
      files.add_inputs()->set_path(path);
    auto sheet
      = COPPICE_TRY(local_sheet::read(text, top / "lab/sheet.csv", {&out}, {}));
    auto list = [](auto& path, auto& base) {
      return scan_files(find_sources(base, path, {}), {});
    };
    std::vector<std::string> warnings;
    COPPICE_TRY(sheet.scan(files, list, warnings));
    auto how = access();
    how.on_progress = [this](uint64_t, uint64_t all) { bytes_read += all; };
    for (auto& x : *files.mutable_inputs())
      x.set_tree(COPPICE_TRY(sheet.store(how, files, x, nullptr)));
    *out.mutable_split()->mutable_items() = sheet.table().rows();
    return out;
  }

  std::string paths_of(const proto::TaskSpec& x, int input) {
    auto tree = x.exec().files().inputs(input).tree();
    return join(unwrap(read_manifests(access(), {tree})).front(), " ",
                &proto::FileEntry::path);
  }

  /// Reads and scans a flow in which b follows a, which has this *table*.
  result<proto::Flow> define(const std::string& table) {
    write_text(top / "lab/sheet.csv", table);
    write_text(top / "flow.toml", R"(flow = "lab/f"
[jobs.a]
table = "lab/sheet.csv"
piece_name = "{{item.id}}"
command = "true"
[jobs.b]
each = "a"
input = "{{item.file}}"
command = "true"
)");
    auto file = COPPICE_TRY(parse_definitions(top / "flow.toml"));
    local_definitions local;
    COPPICE_TRY(local.read(file));
    COPPICE_TRY(local.scan(file, file.warnings));
    return file.change.put(0);
  }

  temp_folder folder;
  fs::path top = folder.path();
  uint64_t bytes_read = 0;
};

template <class T>
void expect_refusal(const result<T>& x, const std::string& part) {
  if (x || !x.error().message.contains(part))
    CAF_FAIL("no " << part << " in " << (x ? "a success" : x.error().message));
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(local_sheet_tests, sheet_fixture)

CAF_TEST(a cell becomes the path of its file and that is read once) {
  auto far = (top / "far/a").string();
  auto x = unwrap(submit("p,q\n./r/a,r/a\nd/,\n" + far + ",../far/a\n,r/a\n",
                         {"{{item.p}}", "{{item.Q}}"}));
  CAF_CHECK_EQUAL(join(x.split().items(), ""),
                  R"({"p":"r/a","q":"r/a"}{"p":"d","q":""})"
                  R"({"p":"a","q":"a"}{"p":"","q":"r/a"})");
  CAF_CHECK_EQUAL(paths_of(x, 0), "0/r/a 1/d 1/d/x 1/d/y 2/a");
  CAF_CHECK_EQUAL(paths_of(x, 1), "0/r/a 2/a 3/r/a");
  CAF_CHECK_EQUAL(bytes_read, 3 * 7u + 3);
  x = unwrap(submit("p,q\nb,1\n,2\n", {"r/{{item.p}}"}));
  CAF_CHECK_EQUAL(paths_of(x, 0), "0/r/b");
}

CAF_TEST(a wrong row is refused with its line) {
  auto with = [&](const std::string& row) {
    return submit("p,q\n\na,\n" + row, {"{{item.p}}", "{{item.q}}"});
  };
  expect_refusal(with("r/c,"), "line 4 names 'r/c', which does not exist");
  expect_refusal(with("r/*,"), "line 4 names 'r/*', which does not exist");
  expect_refusal(with("a,."), "line 4 has '.' as a file");
  expect_refusal(with("a,../far/a"), "line 4 names 'a' and '../far/a'");
  write_text(top / "far/r", "no folder");
  expect_refusal(with("../far/r,r/a"), "would both use 'r'");
  expect_refusal(submit("p\na\n", {"{{date}}/{{item.p}}"}), "only its cells");
  expect_refusal(define("id,file\nA,a\nB,c\n"), "line 3 names 'c'");
  expect_refusal(define("id,file\nA,a\nA,a\n"),
                 "line 3 repeats the piece name");
  expect_refusal(define("id,file\nA/1,a\n"), "line 2 has a wrong name");
  expect_refusal(define("id,path\nA,a\n"), "line 1 has no column 'file'");
}

CAF_TEST(a follower changes the cells and a long table leaves the flow) {
  auto x = unwrap(define("id,file\nA,../far/a\n"));
  CAF_CHECK_EQUAL(x.jobs(0).split(), R"(["{\"id\":\"A\",\"file\":\"a\"}"])");
  CAF_CHECK(x.jobs(1).task().exec().files().inputs(0).is_row());
  std::string table = "id,file,note\n";
  for (auto i = 0; i < 20; ++i)
    table += std::to_string(i) + ",a," + std::string(15'000, 'x') + '\n';
  x = unwrap(define(table));
  CAF_CHECK(x.jobs(0).split().empty());
  CAF_CHECK_EQUAL(x.jobs(0).task().split().count(), 20u);
}

CAF_TEST(an input keeps its tree if only the times of its files differ) {
  auto tree_of = [](auto& x) { return x.exec().files().inputs(0).tree(); };
  auto old = unwrap(submit("p\nd\n", {"{{item.p}}"}));
  auto is_kept = [&] {
    auto x = unwrap(submit("p\nd\n", {"{{item.p}}"}));
    CAF_CHECK_NOT_EQUAL(tree_of(x), tree_of(old));
    keep_equal_inputs(access(), old, x);
    return tree_of(x) == tree_of(old);
  };
  auto file = top / "lab/d/x";
  fs::last_write_time(file, fs::last_write_time(file) - std::chrono::hours{1});
  CAF_CHECK(is_kept());
  fs::permissions(file, fs::perms::owner_exec, fs::perm_options::add);
  CAF_CHECK(!is_kept());
  fs::permissions(file, fs::perms::owner_exec, fs::perm_options::remove);
  write_text(file, "LAB/D/X");
  CAF_CHECK(!is_kept());
}

CAF_TEST_FIXTURE_SCOPE_END()
