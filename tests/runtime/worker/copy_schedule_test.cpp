// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/copy_schedule.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(only the default period grows with the pauses) {
  for (auto may_lengthen : {true, false}) {
    copy_schedule x{10min, false, may_lengthen};
    copy_schedule::time_point now;
    x.start(now, false);
    // Returns whether the next copy is due exactly after *period*.
    auto copy = [&](auto pause, auto period) {
      x.record_pause(now, true);
      x.record_pause(now + pause / 2, true);
      x.record_pause(now += pause, false);
      x.record(now, true, std::nullopt);
      return x.is_due(now + period) && !x.is_due(now + period - 1s);
    };
    CAF_CHECK(copy(30s, may_lengthen ? 50min : 10min));
    CAF_CHECK(copy(2s, 10min));
  }
}
