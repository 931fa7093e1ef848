// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/user_input.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

CAF_TEST(input is read up to its limit) {
  test::temp_folder folder;
  auto file = folder.path() / "f";
  std::ofstream{file} << "12345";
  CAF_CHECK(read_user_input(file, 5).value() == "12345");
  CAF_CHECK(!read_user_input(file, 4));
  CAF_CHECK(!read_user_input("/dev/zero", 100'000));
  CAF_CHECK(!read_user_input(folder.path(), 5));
}

CAF_TEST(input is converted or refused with its name) {
  using namespace std::string_literals;
  test::temp_folder folder;
  auto file = (folder.path() / "f").string();
  std::ofstream{file} << "\xFF\xFEx\0"s;
  CAF_CHECK(read_user_input(file, 5).value() == "x");
  std::ofstream{file} << "x\0"s;
  CAF_CHECK(read_user_input(file, 5).error().message.starts_with(
    "'" + file + "' has a NUL byte"));
}
