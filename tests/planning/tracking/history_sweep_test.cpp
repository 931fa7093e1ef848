// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/history_sweep.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  fixture() {
    cancel(submit(command()));
    cancel(submit(command()));
    aut.now_ms += 61'000;
  }

  /// Returns the sequence number of the task to remove; 0 if there is none.
  uint64_t next() {
    return aut.read([&](const table_view& view) {
      auto step = sweep.next(view, {now, aut.now_ms, aut.now_ms});
      return step.command ? step.command->ids(0).sequence() : 0;
    });
  }

  history_sweep sweep{{.keep = 1min, .max_ids = 1}, now};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(history_sweep_tests, fixture)

CAF_TEST(a sweep continues after each command and pauses at its end) {
  CAF_CHECK(!sweep.is_due(now));
  now += history_pause(1min);
  for (uint64_t sequence : {1, 2}) {
    CAF_CHECK(sweep.is_due(now));
    CAF_CHECK(next() == sequence && !sweep.is_due(now));
    sweep.on_removed();
  }
  CAF_CHECK(next() == 0 && !sweep.is_due(now));
}

CAF_TEST(a failure starts the sweep over after a pause) {
  for (auto i = 0; i < 2; ++i) {
    now += history_pause(1min);
    CAF_CHECK(sweep.is_due(now) && next() == 1);
    sweep.on_failure(now);
    CAF_CHECK(!sweep.is_due(now));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
