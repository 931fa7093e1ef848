// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests the reuse of the temporary folders of commands.

#include "worker/folders/temporary_folder.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace fs = std::filesystem;

CAF_TEST(a command gets an empty private folder whatever the last one did) {
  const test::temp_folder work;
  for (const std::string action : {"nothing", "fill", "share", "last"}) {
    auto attempt = work.path() / "attempts" / action;
    auto path = temporary_folder_of(attempt);
    CAF_REQUIRE(make_temporary_folder(attempt, nullptr));
    CAF_CHECK(fs::is_empty(path));
    CAF_CHECK(fs::status(path).permissions() == fs::perms::owner_all);
    if (action == "fill")
      fs::create_directory(path / "x");
    if (action == "share")
      fs::permissions(path, fs::perms::all);
    recycle_temporary_folder(attempt);
    CAF_CHECK(!fs::exists(path));
  }
  CAF_CHECK(!fs::is_empty(work.path() / "spare-tmp"));
}
