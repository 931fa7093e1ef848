// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/checkpoint_file.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A fixture with a temporary folder for checkpoint snapshots.
struct snapshots {
  /// Writes a snapshot folder whose only file is called *name*.
  void write_snapshot(const std::string& name,
                      const std::string& suffix = "") const {
    std::filesystem::path inside{snapshot_path + suffix + "/checkpoint"};
    std::filesystem::create_directories(inside);
    std::ofstream{inside / name} << name;
  }

  checkpoint_content collect_snapshot() const {
    return read_checkpoint_files({.paths = {snapshot_path},
                                  .at = {.key = {},
                                         .folder = folder.path(),
                                         .working_folder = {},
                                         .owner = {}}});
  }

  temp_folder folder;
  std::string snapshot_path = folder.path() / snapshot_name;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(checkpoint_file_tests, snapshots)

CAF_TEST(a snapshot can be taken twice and also after a death halfway) {
  write_snapshot("first");
  CAF_CHECK(exists(collect_snapshot().large / "first"));
  CAF_CHECK(exists(collect_snapshot().large / "first"));
  write_snapshot("second", "-fresh");
  CAF_CHECK(exists(collect_snapshot().large / "second"));
  write_snapshot("third", "-fresh");
  write_snapshot("fourth");
  CAF_CHECK(exists(collect_snapshot().large / "fourth"));
}

CAF_TEST(an old snapshot does not pass for one that cannot be moved) {
  write_snapshot("old");
  collect_snapshot();
  write_snapshot("new");
  std::ofstream{snapshot_path + "-fresh"} << "in the way";
  auto found = collect_snapshot();
  CAF_CHECK(found.large.empty() && found.problems.size() == 1);
}

CAF_TEST(the size of the output belongs only to the file that was named) {
  auto size_for = [&](std::vector<std::filesystem::path> paths, int64_t at_ms) {
    checkpoint_files xs{
      .paths = std::move(paths), .output_bytes = 7, .output_ms = at_ms};
    xs.at.folder = folder.path();
    return read_checkpoint_files(xs).output_bytes;
  };
  auto file = folder.path() / only_change_name;
  auto late = folder.path() / late_change_name;
  std::ofstream{file} << 1;
  std::ofstream{late} << 1;
  write_snapshot("a");
  CAF_CHECK(size_for({file}, INT64_MAX) == 7u);
  CAF_CHECK(size_for({snapshot_path}, INT64_MAX) == 7u);
  CAF_CHECK(!size_for({file}, 1) && !size_for({snapshot_path}, 1));
  CAF_CHECK(!size_for({late}, INT64_MAX));
  CAF_CHECK(!size_for({folder.path() / "missing", file}, INT64_MAX));
}

CAF_TEST_FIXTURE_SCOPE_END()
