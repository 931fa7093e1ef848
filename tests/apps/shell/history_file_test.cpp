// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/shell/history_file.hpp"

#include "runtime/os/files.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

struct fixture {
  std::string text() const {
    auto bytes = coppice::read_file(file);
    return bytes ? bytes.value() : "";
  }

  test::temp_folder folder;
  fs::path file = folder.path() / "history";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(history_file_tests, fixture)

CAF_TEST(two shells lose no line) {
  auto type = [&](const char* line) {
    for (auto i = 0; i < 50; ++i)
      static_cast<void>(add_to_history(file, line));
  };
  std::thread other{type, "1"};
  type("3");
  other.join();
  CAF_CHECK(std::ranges::count(text(), '1') == 50);
  CAF_CHECK(std::ranges::count(text(), '3') == 50);
  CAF_CHECK(fs::status(file).permissions()
            == (fs::perms::owner_read | fs::perms::owner_write));
}

CAF_TEST(the oldest line makes room) {
  CAF_REQUIRE(add_to_history(file, "oldest"));
  for (auto i = 1; i < max_history_lines; ++i)
    std::ofstream{file, std::ios::app} << "x\n";
  CAF_REQUIRE(add_to_history(file, "newest"));
  CAF_CHECK(text().find("oldest") == std::string::npos);
  CAF_CHECK(text().ends_with("x\nnewest\n"));
}

CAF_TEST(a link stays a link) {
  auto link = folder.path() / "link";
  CAF_REQUIRE(add_to_history(file, "first"));
  fs::create_symlink(file, link);
  CAF_CHECK(add_to_history(link, "second"));
  CAF_CHECK(fs::is_symlink(link) && text().ends_with("first\nsecond\n"));
  CAF_CHECK(!add_to_history(folder.path() / "no" / "history", "third"));
}

CAF_TEST_FIXTURE_SCOPE_END()
