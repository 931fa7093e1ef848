// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/leak_watch.hpp"

#include <caf/test/unit_test.hpp>

#include <vector>

using namespace coppice;

namespace {

/// Feeds one memory reading per second to a `leak_watch` with a limit of 1,000
/// bytes, and returns the leaks that it reports.
std::vector<proto::Vital> leak_reports(const std::vector<uint64_t>& readings) {
  leak_watch watch;
  leak_watch::time_point now;
  std::vector<proto::Vital> out;
  for (auto bytes : readings)
    if (auto x = watch.measured(bytes, 1'000, now += std::chrono::seconds{1}))
      out.push_back(*x);
  return out;
}

} // namespace

CAF_TEST(a leak is found at nine tenths and again as it grows) {
  auto all = leak_reports({700, 800, 850, 900, 905, 909, 910});
  CAF_REQUIRE(all.size() == 2);
  CAF_CHECK(all[1].value() == 910 && all[1].seen_s() == 3);
  CAF_CHECK(all[0].value() == 900 && all[0].limit() == 1'000);
  CAF_CHECK(all[0].growth_per_hour() == 50 * 3'600 && all[0].left_s() == 2);
}

CAF_TEST(a large command that does not grow is left alone) {
  CAF_CHECK(leak_reports({100, 800, 850, 899, 850, 899}).empty());
  CAF_CHECK(leak_reports({100, 950, 955, 950, 959}).empty());
  CAF_CHECK(leak_reports({100, 950, 955, 960}).size() == 1);
}

CAF_TEST(growth counts from when it last got above eight tenths) {
  CAF_CHECK(leak_reports({810, 100, 950, 950}).empty());
}
