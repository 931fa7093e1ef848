// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/checkpoint_file.hpp"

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
    return read_checkpoint_files(
      {.paths = {snapshot_path}, .folder = folder.path()});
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

CAF_TEST_FIXTURE_SCOPE_END()
