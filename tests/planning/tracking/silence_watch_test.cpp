// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/silence_watch.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  std::vector<attempt_key> review_after(ms silence) {
    elapse(silence, false);
    return aut.read([&](const table_view& view) {
      return watch.review(
        {view, book, worker_sessions{}, {}, now, aut.now_ms, aut.now_ms});
    });
  }

  attempt_key key = lease_command();
  silence_watch watch{{1s, 18s, 1s, 0s}};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(silence_watch_tests, fixture)

CAF_TEST(without free capacity a command gets the whole patience) {
  CAF_CHECK(!watch.explain(key, book));
  CAF_CHECK(review_after(15s).empty());
  CAF_CHECK(watch.query() && !watch.is_due(now + 1h));
  CAF_CHECK(watch.on_capacity({false}).empty());
  CAF_CHECK(watch.explain(key, book) && watch.is_due(now + 1s));
  CAF_CHECK(review_after(4s) == std::vector{key});
}

CAF_TEST(scarce capacity goes to the command that loses the least work) {
  elapse(1s, true);
  auto younger = lease_command();
  review_after(15s);
  auto chosen = watch.on_capacity({true, false});
  CAF_CHECK(chosen == std::vector{younger});
  CAF_CHECK(watch.give_up(chosen, book).size() == 1
            && book.find(younger)->ended);
  // That capacity stays promised until the task has started again.
  review_after(1s);
  CAF_CHECK(watch.on_capacity({true, false}).empty());
}

CAF_TEST(a node that returns during the query keeps its command) {
  review_after(15s);
  book.heard(n1, now);
  CAF_CHECK(watch.give_up(watch.on_capacity({true}), book).empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
