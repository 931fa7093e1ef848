// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/attempt_orders.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  proto::TimeLimit limit(uint64_t change) const {
    proto::TimeLimit out;
    assign_ref(*out.mutable_ref(), key);
    out.set_change(change);
    return out;
  }

  proto::StopAttempts due_after(ms time) {
    return orders.take_due(book, now += time)[n1];
  }

  attempt_key key = lease_command();
  attempt_orders orders;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(attempt_orders_tests, fixture)

CAF_TEST(a limit is repeated until the same change is confirmed) {
  orders.add_limit(limit(2));
  CAF_CHECK(due_after(0s).limits_size() == 1);
  CAF_CHECK(due_after(0s).limits_size() == 0);
  orders.confirm(limit(1));
  CAF_CHECK(due_after(1s).limits_size() == 1);
  CAF_CHECK(orders.delivery_of(book, {key}).unconfirmed_nodes.contains("n1"));
  orders.confirm(limit(2));
  CAF_CHECK(due_after(1s).limits_size() == 0);
  CAF_CHECK(orders.delivery_of(book, {key}).unconfirmed_nodes.empty());
}

CAF_TEST(a limit that came too late is not repeated) {
  auto x = limit(1);
  orders.add_limit(x);
  x.set_is_too_late(true);
  orders.confirm(x);
  CAF_CHECK(orders.delivery_of(book, {key}).is_too_late);
  CAF_CHECK(due_after(1s).limits_size() == 0);
}

CAF_TEST(a restart is repeated from the start of the command to its end) {
  orders.add_restart(key);
  CAF_CHECK(due_after(0s).refs_size() == 0);
  book.started(key, 1, now);
  CAF_CHECK(orders.explain(book, key).at(0).starts_with("its restart"));
  CAF_CHECK(due_after(0s).reason() == proto::PREEMPTED);
  CAF_CHECK(due_after(4s).refs_size() == 0);
  CAF_CHECK(due_after(1s).refs_size() == 1);
  book.erase(key);
  CAF_CHECK(due_after(5s).refs_size() == 0 && !orders.is_restarting(key));
}

CAF_TEST_FIXTURE_SCOPE_END()
