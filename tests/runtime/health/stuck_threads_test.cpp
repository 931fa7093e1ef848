// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/stuck_threads.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a thread is stuck from the second check after its deadline) {
  stuck_threads all;
  const stuck_threads::time_point start{1h};
  auto life = std::make_shared<int>();
  all.watch({life, start + 10s, "f does not return", 2});
  CAF_CHECK(all.check(start + 9s).empty());
  CAF_CHECK(all.check(start + 1min).empty()); // The node may have been frozen.
  CAF_CHECK(all.check(start + 61s).at(0).slots == 2);
  life.reset();
  CAF_CHECK(all.check(start + 62s).empty());
}
