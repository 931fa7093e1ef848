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

struct snapshots {
  /// Leaves a snapshot whose only file is called *name*.
  void leave(const std::string& name, const std::string& suffix = "") const {
    std::filesystem::path inside{place + suffix + "/checkpoint"};
    std::filesystem::create_directories(inside);
    std::ofstream{inside / name} << name;
  }

  checkpoint_content take() const {
    return read_checkpoint_files({.paths = {place}, .folder = folder.path()});
  }

  temp_folder folder;
  std::string place = folder.path() / snapshot_name;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(checkpoint_file_tests, snapshots)

CAF_TEST(a snapshot can be taken twice and also after a death halfway) {
  leave("first");
  CAF_CHECK(exists(take().large / "first"));
  CAF_CHECK(exists(take().large / "first"));
  leave("second", "-fresh");
  CAF_CHECK(exists(take().large / "second"));
  leave("third", "-fresh");
  leave("fourth");
  CAF_CHECK(exists(take().large / "fourth"));
}

CAF_TEST(an old snapshot does not pass for one that cannot be moved) {
  leave("old");
  take();
  leave("new");
  std::ofstream{place + "-fresh"} << "in the way";
  auto found = take();
  CAF_CHECK(found.large.empty() && found.problems.size() == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
