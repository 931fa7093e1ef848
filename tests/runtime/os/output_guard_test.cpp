// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/output_guard.hpp"

#include "runtime/os/unique_fd.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <limits>
#include <string>

using namespace coppice;

namespace {

constexpr uint64_t MiB = uint64_t{1} << 20;

struct fixture {
  fixture() : file(folder.path() / "1.log") {
    limits.most_bytes = 4 * MiB;
    limits.scarce_bytes = 1 * MiB;
  }

  /// Appends *n* MiB of a letter.
  void write(int n, char letter) {
    std::ofstream out{file, std::ios::app | std::ios::binary};
    out << std::string(static_cast<size_t>(n) * MiB, letter);
  }

  uint64_t on_disk() const {
    struct stat x{};
    ::stat(file.c_str(), &x);
    return static_cast<uint64_t>(x.st_blocks) * 512;
  }

  test::temp_folder folder;
  std::filesystem::path file;
  output_limits limits;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(output_guard_tests, fixture)

CAF_TEST(of too much output the beginning and the end stay where they are) {
  output_guard guard{file, limits};
  write(1, 'a');
  guard.look();
  CAF_CHECK(on_disk() >= MiB);
  write(8, 'b');
  write(1, 'z');
  guard.look();
  CAF_CHECK(on_disk() <= limits.most_bytes);
  CAF_CHECK_EQUAL(std::filesystem::file_size(file), 10 * MiB);
  unique_fd fd{::open(file.c_str(), O_RDONLY)};
  auto first = find_kept(fd.get(), 0);
  CAF_CHECK_EQUAL(first.from, 0u);
  CAF_CHECK(first.to >= MiB);
  auto second = find_kept(fd.get(), first.to);
  CAF_CHECK(second.from > first.to);
  CAF_CHECK_EQUAL(second.to, 10 * MiB);
  auto end = find_kept(fd.get(), second.to);
  CAF_CHECK_EQUAL(end.from, end.to);
}

CAF_TEST(while the disk is nearly full less is kept) {
  limits.reserve_bytes = std::numeric_limits<uint64_t>::max();
  output_guard guard{file, limits};
  write(3, 'a');
  guard.look();
  CAF_CHECK(on_disk() <= limits.scarce_bytes);
}

CAF_TEST(it is looked often while much comes and seldom otherwise) {
  output_guard guard{file, limits};
  for (auto i = 0; i < 10; ++i)
    guard.look();
  CAF_CHECK_EQUAL(guard.look(), std::chrono::seconds{2});
  write(2, 'a');
  CAF_CHECK_EQUAL(guard.look(), std::chrono::milliseconds{50});
}

CAF_TEST_FIXTURE_SCOPE_END()
