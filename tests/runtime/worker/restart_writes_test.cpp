// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/restart_writes.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  /// Polls twice a second for *time*, while the files in *busy* are being
  /// written.
  /// @returns Whether any poll found a good moment to stop the command.
  bool pass(std::chrono::milliseconds time,
            const std::vector<std::string>& busy = {}) {
    auto found = false;
    for (auto end = now + time; now < end;)
      found = writes.record_poll(now += 500ms, busy) || found;
    return found;
  }

  /// Simulates a write of the file "state" that ends after *time*.
  void write_after(std::chrono::seconds time,
                   std::vector<std::string> others = {}) {
    pass(time - 1s, others);
    auto all = others;
    all.emplace_back("state");
    CAF_CHECK(!pass(500ms, all));
    CAF_CHECK(pass(500ms, others));
  }

  int64_t seconds_to_wait(std::chrono::seconds limit = 24h) const {
    return std::max<int64_t>((writes.end_of_wait(now, now + limit) - now) / 1s,
                             0);
  }

  restart_writes::time_point now{1h};
  restart_writes writes{now};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(restart_writes_tests, fixture)

CAF_TEST(without a write a drain waits as long as the command has run) {
  pass(40s);
  CAF_CHECK_EQUAL(seconds_to_wait(), 40);
  CAF_CHECK_EQUAL(seconds_to_wait(10s), 10);
  pass(1h);
  CAF_CHECK_EQUAL(seconds_to_wait(), 900);
}

CAF_TEST(it waits for a write that is due in time for up to two intervals) {
  write_after(100s);
  write_after(100s);
  pass(70s);
  CAF_CHECK_EQUAL(seconds_to_wait(), 130);
  CAF_CHECK_EQUAL(seconds_to_wait(40s), 40);
  CAF_CHECK_EQUAL(seconds_to_wait(20s), 0);
  pass(131s);
  CAF_CHECK_EQUAL(seconds_to_wait(), 0);
}

CAF_TEST(a write counts when its files are closed) {
  pass(100s);
  CAF_CHECK(!pass(20s, {"state"}));
  CAF_CHECK(seconds_to_wait() > 0);
  CAF_CHECK(pass(500ms));
}

CAF_TEST(a file from the start gives no interval) {
  write_after(1s);
  pass(59s);
  CAF_CHECK_EQUAL(seconds_to_wait(), 60);
}

CAF_TEST(a command that writes all the time is stopped at once) {
  pass(60s, {"database"});
  CAF_CHECK_EQUAL(seconds_to_wait(), 0);
}

CAF_TEST(so is one that keeps writing new files) {
  for (auto i = 0; i < 100; ++i)
    pass(500ms, {std::to_string(i)});
  CAF_CHECK(pass(500ms, {"last"}));
}

CAF_TEST(a log does not hide the intervals of other files) {
  pass(100s, {"log"});
  pass(500ms, {"log", "state"});
  pass(500ms, {"log"});
  write_after(100s, {"log"});
  CAF_CHECK(!pass(70s, {"log"}));
  CAF_CHECK_EQUAL(seconds_to_wait(), 130);
}

CAF_TEST_FIXTURE_SCOPE_END()
