// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/hang_watch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  /// Advances the clock by *time*, and polls the watch every 500 ms.
  void pass(std::chrono::milliseconds time, bool is_awaited) {
    for (; time > 0ms; time -= 500ms)
      watch.look(now += 500ms, signs, is_awaited);
  }

  hang_watch watch;
  hang_watch::time_point now{1h};
  /// How many signs of life the process has given.
  uint64_t signs = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(hang_watch_tests, fixture)

CAF_TEST(silence counts from the first question after the last sign of life) {
  pass(60s, false);
  CAF_CHECK(watch.silence() == 0s);
  pass(4500ms, true);
  CAF_CHECK(watch.silence() == 4s);
  CAF_CHECK(!watch.needs_probe(60s));
  CAF_CHECK(watch.needs_probe(16s));
  ++signs;
  pass(1500ms, true);
  CAF_CHECK(watch.silence() == 1s);
}

CAF_TEST(an observer that stood still does not count that time) {
  pass(500ms, true);
  watch.look(now + 1h, signs, true);
  CAF_CHECK(watch.silence() == 1s);
}

CAF_TEST_FIXTURE_SCOPE_END()
