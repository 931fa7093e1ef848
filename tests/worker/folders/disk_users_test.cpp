// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/disk_users.hpp"

#include "runtime/os/folder_walk.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

constexpr uint64_t file_bytes = 1 << 20;

struct fixture {
  fixture() {
    fs::create_directories(folder);
    append(folder / "input", file_bytes);
    entry.placed_bytes = measure().bytes;
  }

  static void append(const fs::path& file, uint64_t bytes) {
    std::ofstream{file, std::ios::app} << std::string(bytes, 'x');
  }

  attempt_size measure() const {
    return measure_attempt(folder, entry, device_of(folder));
  }

  /// Returns the added space in units of `file_bytes`.
  uint64_t added() const {
    return measure().added_bytes() / file_bytes;
  }

  test::temp_folder top;
  fs::path folder = top.path() / "attempt";
  active_folders::entry entry;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(disk_users_tests, fixture)

CAF_TEST(of a changed input only the growth is added) {
  append(folder / "input", 10);
  fs::rename(folder / "input", folder / "renamed");
  CAF_CHECK(added() == 0);
  append(folder / "renamed", file_bytes);
  CAF_CHECK(added() == 1);
  fs::remove(folder / "renamed");
  CAF_CHECK(added() == 0);
}

CAF_TEST(hard links add nothing) {
  append(top.path() / "outside", file_bytes);
  fs::create_hard_link(top.path() / "outside", folder / "a");
  fs::create_hard_link(folder / "input", folder / "b");
  CAF_CHECK(added() == 0);
  append(folder / "new", file_bytes);
  fs::create_hard_link(folder / "new", folder / "c");
  CAF_CHECK(added() == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
