// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/command_health.hpp"
#include "runtime/service/error_watch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a health command must pass once and may fail once) {
  command_health aut;
  command_health::time_point now{1h};
  auto run = [&](const char* failure) {
    now += 5s;
    CAF_CHECK(aut.begin(now) && !aut.begin(now + 1h));
    aut.end(failure, 5s, now);
    return aut.trouble();
  };
  CAF_CHECK(run("a") == "a");
  CAF_CHECK(run("").empty());
  CAF_CHECK(!aut.begin(now + 4s));
  CAF_CHECK(run("b").empty());
  CAF_CHECK(run("c") == "c");
  CAF_CHECK(aut.failing_for(now) == 5s);
}

CAF_TEST(a process fails while most of its recent answers do) {
  error_watch aut;
  error_watch::time_point now{1h};
  CAF_CHECK(!aut.is_failing({1'000, 0}, now));
  CAF_CHECK(!aut.is_failing({1'004, 4}, now += 5s));
  CAF_CHECK(aut.is_failing({1'005, 4}, now));
  CAF_CHECK(aut.is_failing({1'015, 9}, now += 4s));
  CAF_CHECK(!aut.is_failing({1'015, 9}, now += 1s));
  CAF_CHECK(aut.is_failing({1'025, 19}, now += 5s));
  CAF_CHECK(!aut.is_failing({1'025, 19}, now += 300s));
}
