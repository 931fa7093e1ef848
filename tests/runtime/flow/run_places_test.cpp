// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_places.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

struct fixture {
  fixture() {
    aut.take(one, a);
    aut.enqueue_run(one, c);
    aut.enqueue_run(one, b);
  }

  /// The object under test.
  run_places aut;
  /// A limit of one run at a time.
  run_places::limit one{"p/f", 1};
  task_id a{1, 1, 1};
  task_id b{1, 1, 2};
  task_id c{1, 1, 3};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_places_tests, fixture)

CAF_TEST(a free place goes to the oldest run) {
  CAF_CHECK(!aut.next(one));
  aut.leave(one, a);
  CAF_CHECK(aut.next(one) == b);
  aut.take(one, b);
  CAF_CHECK(aut.has_place(one, b) && !aut.next(one));
  CAF_CHECK(aut.count_without_place(one) == 1);
}

CAF_TEST(a run that steps aside comes back to its position) {
  aut.leave(one, a);
  aut.step_aside(one, b);
  CAF_CHECK(aut.next(one) == c);
  CAF_CHECK(aut.runs(one).contains(b));
  aut.enqueue_run(one, b);
  CAF_CHECK(aut.next(one) == b);
}

CAF_TEST(a run with a higher limit passes those that cannot begin) {
  task_id d{1, 1, 4};
  aut.enqueue_run({"p/f", 2}, d);
  CAF_CHECK(aut.next(one) == d);
}

CAF_TEST_FIXTURE_SCOPE_END()
