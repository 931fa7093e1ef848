// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/lag_watch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a voter lags if it lacks what the leader had ten seconds ago) {
  lag_watch aut;
  lag_watch::time_point start;
  // Member 2 is always a second behind, and member 3 makes no progress.
  for (uint64_t second = 1; second <= 30; ++second) {
    auto lagging = aut.look({{2, (second - 1) * 1'000}, {3, 5}}, second * 1'000,
                            start + 1s * second);
    CAF_CHECK(lagging == std::vector<uint64_t>(second > 10 ? 1 : 0, 3));
  }
  CAF_CHECK(aut.look({{3, 30'000}}, 30'000, start + 31s).empty());
  CAF_CHECK(aut.look({{3, 30'000}}, 30'000, start + 1h).empty());
}
