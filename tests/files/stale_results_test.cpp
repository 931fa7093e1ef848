// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/stale_results.hpp"

#include "files/file_scan.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

struct fixture {
  /// Writes a file, and returns its entry.
  proto::FileEntry write(const std::string& path,
                         const std::string& text = "result") const {
    fs::create_directories((top / path).parent_path());
    std::ofstream{top / path} << text;
    struct stat info{};
    CAF_REQUIRE_EQUAL(::stat((top / path).c_str(), &info), 0);
    proto::FileEntry out;
    out.set_kind(proto::FileEntry::FILE);
    out.set_path(path);
    out.set_size(text.size());
    out.set_written_ns(stamp_of(info).written_ns);
    return out;
  }

  stale_results fetch(const manifest& xs,
                      const std::string& flow = "lab/f") const {
    auto out = remove_stale_results(top, flow, xs);
    CAF_REQUIRE(out);
    return out.value();
  }

  test::temp_folder folder;
  fs::path top = folder.path() / "results";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stale_results_tests, fixture)

CAF_TEST(only the files that the previous run of the flow brought go) {
  auto kept = write("call/A/out");
  fetch({kept, write("call/B/deep/out"), write("call/C/out")});
  fetch({write("other/out")}, "lab/g");
  write("call/C/notes");
  CAF_CHECK_EQUAL(fetch({kept}).removed, 2u);
  for (auto* path : {"call/A/out", "call/C/notes", "other/out"})
    CAF_CHECK(exists(top / path));
  for (auto* path : {"call/B", "call/C/out"})
    CAF_CHECK(!exists(top / path));
}

CAF_TEST(an edited result is renamed and replaces no other file) {
  fetch({write("merge/all")});
  write("merge/all", "my own version");
  write("merge/all.local");
  CAF_CHECK(fetch({}).kept == std::vector<std::string>{"merge/all.local2"});
  CAF_CHECK(!exists(top / "merge/all"));
}

CAF_TEST(an edited result is also renamed if the new run has it) {
  auto result = write("merge/all");
  fetch({result});
  CAF_CHECK(fetch({result}).kept.empty() && exists(top / "merge/all"));
  write("merge/all", "my own version");
  CAF_CHECK(fetch({result}).kept
            == std::vector<std::string>{"merge/all.local"});
}

CAF_TEST(a result never replaces a file that was not fetched) {
  fetch({write("merge/all")});
  auto result = write("reads/A/r.fq");
  result.set_written_ns(result.written_ns() + 1);
  CAF_CHECK(!remove_stale_results(top, "lab/f", {result}));
  CAF_CHECK_EQUAL(fetch({}).removed, 1u);
  CAF_CHECK(exists(top / "reads/A/r.fq"));
}

CAF_TEST(nothing outside of the folder is removed) {
  fetch({write("../outside"), write("merge/all")});
  fs::rename(top / "merge", folder.path() / "moved");
  fs::create_symlink("../moved", top / "merge");
  CAF_CHECK_EQUAL(fetch({}).removed, 0u);
  CAF_CHECK(exists(folder.path() / "outside") && exists(top / "merge/all"));
}

CAF_TEST_FIXTURE_SCOPE_END()
