// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/attempt_timer.hpp"

#include "runtime/task/clocks.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using action = attempt_timer::action;

struct fixture {
  static proto::TimeLimit limit(std::chrono::seconds length, uint64_t change) {
    auto out = time_limit_of(
      {.attempt = length, .warn_after = length - 3s, .warn_signal = "USR1"});
    out.set_change(change);
    return out;
  }

  action at(std::chrono::milliseconds time) {
    return aut.poll(attempt_timer::time_point{time});
  }

  attempt_timer aut{limit(10s, 0)};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(attempt_timer_tests, fixture)

CAF_TEST(a command is warned once and then stopped) {
  CAF_CHECK(at(1h) == action::none); // It has not started.
  aut.start({}, 0);
  CAF_CHECK(at(6'999ms) == action::none);
  CAF_CHECK(at(7s) == action::warn);
  CAF_CHECK(at(9'999ms) == action::none);
  CAF_CHECK(at(10s) == action::stop);
}

CAF_TEST(a late warning postpones the stop) {
  aut.start({}, 0);
  CAF_CHECK(at(60s) == action::warn);
  CAF_CHECK(at(62s) == action::none);
  CAF_CHECK(at(63s) == action::stop);
}

CAF_TEST(an adopted command is not warned again) {
  aut.start({}, 7'000);
  CAF_CHECK(at(8s) == action::none);
  CAF_CHECK(at(10s) == action::stop);
}

CAF_TEST(the limit ends with the command) {
  aut.start({}, 0);
  aut.finish();
  CAF_CHECK(at(1h) == action::none);
}

CAF_TEST(the newest limit wins and a longer one brings another warning) {
  aut.start({}, 7'000);
  CAF_CHECK(!aut.change(limit(10s, 1)) && !aut.is_changed());
  CAF_CHECK(aut.change(limit(20s, 3)));
  CAF_CHECK(!aut.change(limit(5s, 2)));
  CAF_CHECK(at(16s) == action::none);
  CAF_CHECK(at(17s) == action::warn);
  CAF_CHECK(aut.change(limit(0s, 4)));
  CAF_CHECK(at(1h) == action::none);
}

CAF_TEST_FIXTURE_SCOPE_END()
