// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/point_in_time.hpp"

#include <caf/test/dsl.hpp>

#include <cstdlib>
#include <ctime>
#include <string>

using namespace coppice;

namespace {

/// 2026-03-28 12:00 in Berlin. Clocks go forward that night.
constexpr int64_t now_s = 1'774'695'600;

int64_t read(const std::string& text) {
  auto x = parse_point_in_time(text, now_s);
  return x ? x.value() - now_s : -1;
}

struct fixture {
  fixture() {
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
  }

  ~fixture() {
    unsetenv("TZ");
    tzset();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(point_in_time_tests, fixture)

CAF_TEST(a date is local or has its offset) {
  constexpr int64_t hour = 3'600;
  CAF_CHECK_EQUAL(read("2026-03-28 13:00"), hour);
  CAF_CHECK_EQUAL(read("2026-03-28T13:00:05"), hour + 5);
  CAF_CHECK_EQUAL(read("2026-03-28T13:00+01:00"), hour);
  CAF_CHECK_EQUAL(read("2026-03-28 12:00Z"), hour);
  // The night is an hour shorter.
  CAF_CHECK_EQUAL(read("2026-03-29 12:00"), 23 * hour);
  CAF_CHECK_EQUAL(read("13:00"), hour);
  CAF_CHECK_EQUAL(read("11:00"), 22 * hour);
}

CAF_TEST(a fraction of a second is rounded up) {
  CAF_CHECK_EQUAL(read("2026-03-28T13:00:00.000+01:00"), 3'600);
  CAF_CHECK_EQUAL(read("2026-03-28t12:00:00.25z"), 3'600 + 1);
  CAF_CHECK_EQUAL(read("2026-03-28 13:00:00.25"), 3'600 + 1);
  CAF_CHECK_EQUAL(read("13:00:00.25"), 3'600 + 1);
}

CAF_TEST(what is no date is refused) {
  for (auto text : {"", "tomorrow", "25:00", "2026-02-30 12:00", "2026-03-28",
                    "2026-03-28 13:00 ", "13:00 x", "28.03.2026 13:00"})
    CAF_CHECK(!parse_point_in_time(text, now_s));
}

CAF_TEST_FIXTURE_SCOPE_END()
