// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/copies/copy_checks.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <future>
#include <string>
#include <vector>

using namespace coppice;

CAF_TEST(each caller gets a walk that began after its call) {
  copy_checks checks;
  std::atomic<int> version = 0;
  auto check_often = [&] {
    auto is_fresh = true;
    for (auto i = 0; i < 200; ++i) {
      auto own = ++version;
      auto seen = checks.walk("copy", [&] { return std::to_string(version); });
      is_fresh = is_fresh && std::stoi(seen) >= own;
    }
    return is_fresh;
  };
  std::vector<std::future<bool>> callers(8);
  for (auto& x : callers)
    x = std::async(std::launch::async, check_often);
  for (auto& x : callers)
    CAF_CHECK(x.get());
  CAF_CHECK_EQUAL(checks.recent("other"), "");
}
