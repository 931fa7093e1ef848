// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/due_dates.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  fixture() {
    auto item = item_of(command());
    item.set_not_before_ms(aut.now_ms + 60'000);
    aut.submit(item);
  }

  /// Returns the number of tasks that are proposed at these offsets.
  int next(int64_t state_ms, int64_t wall_ms) {
    return aut.read([&](const table_view& view) {
      return dates.next(view, {aut.now_ms + state_ms, aut.now_ms + wall_ms})
        .ids_size();
    });
  }

  due_dates dates;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(due_dates_tests, fixture)

CAF_TEST(a due task is proposed once at a time) {
  CAF_CHECK_EQUAL(next(59'000, 59'000), 0);
  CAF_CHECK_EQUAL(next(60'000, 60'000), 1);
  CAF_CHECK_EQUAL(next(60'000, 60'000), 0);
  dates.on_outcome();
  CAF_CHECK_EQUAL(next(60'000, 60'000), 1);
}

CAF_TEST(dates are reviewed once after the clock is set) {
  CAF_CHECK_EQUAL(next(0, 500), 0);
  CAF_CHECK_EQUAL(next(0, 30'000), 1);
  dates.on_outcome();
  CAF_CHECK_EQUAL(next(0, 30'000), 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
