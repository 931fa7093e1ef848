// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#define CAF_SUITE usage_query_test

#include "runtime/share/usage_query.hpp"

#include "runtime/share/usage.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a period is a month or two days) {
  auto period = [](const usage_query& x) {
    constexpr int64_t january_9th_2027 = 1'799'500'000'000;
    auto out = to_request(x, january_9th_2027);
    return !out ? out.error().message.substr(0, out.error().message.find(':'))
                : usage_date(usage_day(out.value().since_ms())) + ' '
                    + (out.value().has_until_ms()
                         ? usage_date(usage_day(out.value().until_ms()))
                         : "now");
  };
  CAF_CHECK_EQUAL(period({}), "2026-12-10 now");
  CAF_CHECK_EQUAL(period({.since = "2d"}), "2027-01-07 now");
  CAF_CHECK_EQUAL(period({"2026-11-01", "2026-11-01"}),
                  "2026-11-01 2026-11-01");
  CAF_CHECK_EQUAL(period({.until = "2026-10-31"}), "2026-10-01 2026-10-31");
  CAF_CHECK_EQUAL(period({.month = "last"}), "2026-12-01 2026-12-31");
  CAF_CHECK_EQUAL(period({.month = "2024-02"}), "2024-02-01 2024-02-29");
  CAF_CHECK_EQUAL(period({.month = "2026-13"}), "month");
  CAF_CHECK_EQUAL(period({.since = "1d", .month = "this"}), "month");
  CAF_CHECK_EQUAL(period({.since = "2026-02-30"}), "since");
  CAF_CHECK_EQUAL(period({"2026-11-02", "2026-11-01"}), "until");
  CAF_CHECK_EQUAL(period({.by = "owner,node"}), "by");
}
