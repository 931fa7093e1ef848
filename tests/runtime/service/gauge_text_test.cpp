// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/gauge_text.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

constexpr auto page
  = "\xEF\xBB\xBF"
    "up 1\r\n"
    "# HELP heap_bytes 7\n"
    "heap_bytes_max 9\n"
    "heap_bytes{pool=\"G1 Old Gen\",area=\"heap\",} 1.5E3\n"
    "heap_bytes{area=\"heap\",pool=\"a \\\"}\\\" b\"} 20 1798\n"
    "heap_bytes { area = \"other\" }\t+300\n"
    "heap_bytes{area=\"heap\"} NaN\n"
    "heap_bytes{area=\"heap 5\n"
    "idle +Inf";

/// Returns the value of *metric* in `page` as text, or the error.
std::string read(const std::string& metric) {
  auto selector = parse_metric(metric);
  if (!selector)
    return "invalid";
  auto x = read_gauge(page, selector.value());
  return x ? std::to_string(static_cast<int>(x.value())) : x.error().message;
}

} // namespace

CAF_TEST(all series that match are added up) {
  CAF_CHECK(read("up") == "1");
  CAF_CHECK(read("heap_bytes") == "1820");
  CAF_CHECK(read("heap_bytes{area=\"heap\"}") == "1520");
  CAF_CHECK(read("heap_bytes{pool=\"G1 Old Gen\", area=\"heap\"}") == "1500");
  CAF_CHECK(read("heap_bytes{pool=\"a \\\"}\\\" b\"}") == "20");
  CAF_CHECK(read("heap_bytes{pool=\"\"}") == "300");
}

CAF_TEST(a gauge without a value is not zero) {
  CAF_CHECK(read("heap") == "has no metric heap");
  CAF_CHECK(read("idle") == "has no number for idle");
  CAF_CHECK(read("up{a=\"b\"}") == "has no number for up with these labels");
}

CAF_TEST(only names and equal labels select) {
  for (auto* x : {"", "a b", "a{b}", "a{b=c}", "a{b=~\"c\"}", "a{b!=\"c\"}",
                  "a{b=\"c\"", "sum(a)", "{a=\"b\"}"})
    CAF_CHECK(read(x) == "invalid");
}
