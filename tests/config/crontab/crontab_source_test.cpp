// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_source.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <string>

using namespace coppice;

namespace {

std::string source_of_descriptor(int fd) {
  auto out = crontab_source("/dev/fd/" + std::to_string(fd), "anna@h");
  ::close(fd);
  return out;
}

} // namespace

CAF_TEST(a file is known by its path however it is given) {
  test::temp_folder folder;
  auto file = std::filesystem::canonical(folder.path()) / "shop";
  std::ofstream{file} << "@daily a\n";
  auto expected = "anna@h:" + file.string();
  CAF_CHECK(crontab_source(file, "anna@h") == expected);
  CAF_CHECK(crontab_source(std::filesystem::relative(file), "anna@h")
            == expected);
  CAF_CHECK(source_of_descriptor(::open(file.c_str(), O_RDONLY)) == expected);
}

CAF_TEST(a pipe is the crontab of whoever reads it) {
  std::array<int, 2> ends{};
  CAF_REQUIRE(::pipe(ends.data()) == 0);
  ::close(ends[1]);
  CAF_CHECK(source_of_descriptor(ends[0]) == "anna@h:crontab");
}
