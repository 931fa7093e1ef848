// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/dispatch/dispatcher_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

constexpr uint32_t small = 1;
constexpr uint32_t large = 2;
constexpr uint32_t pooled = 3;

/// A full worker on which product 1 holds more than product 2.
struct fixture : test::dispatcher_fixture {
  fixture() {
    aut.define_class(large, "exec", {}, 2);
    aut.define_class(pooled, "exec", {}, 1, {{"db", 1}});
    aut.offer(n1, exec, {}, slot_offer{8}.less(8));
  }

  /// Lets tasks of product 1 start and end twice while its queue stands still.
  void overtake() {
    for (auto slots : {7u, 6u, 7u, 6u}) {
      aut.hear_holdings(n1, {{1, slots}, {2, 1}});
      aut.lease_ended(1); // Puts tasks of a full pool back in line.
      CAF_REQUIRE(aut.pick_all(queue, 9).empty());
    }
  }

  /// Offers *slots*, and returns the sequence numbers of the picked tasks.
  std::string picks_with(uint32_t slots) {
    aut.offer(n1, exec, {}, slot_offer{8}.less(8 - slots));
    std::string out;
    for (auto& x : aut.pick_all(queue, 9))
      out += std::to_string(x.id.sequence);
    return out;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(dispatcher_promotion_tests, fixture)

CAF_TEST(only the promoted task starts before a product that holds less) {
  add(1, large, 2);
  overtake();
  add(2, small, 2);
  CAF_CHECK_EQUAL(picks_with(4), std::string{"134"});
}

CAF_TEST(an older task that waits for its pool does not prevent a promotion) {
  queue.leased[{1, "db"}] = 1;
  add(1, pooled, 1);
  add(1, small, 1); // A large task would also win through its reservation.
  overtake();
  add(2, small, 1);
  CAF_CHECK_EQUAL(picks_with(1), std::string{"2"});
}

CAF_TEST(the promotion of a cancelled task does not pass to the next one) {
  add(1, large, 1, 2);
  add(1, small, 2, 1);
  add(1, large, 1, 0);
  overtake();
  queue.waiting[{1, large}].erase({2, 1, 1});
  CAF_CHECK_EQUAL(picks_with(2), std::string{"23"});
}

CAF_TEST(a higher priority takes the slot that a promoted task has reserved) {
  queue.leased[{1, "db"}] = 1;
  add(1, pooled, 1, 1);
  CAF_REQUIRE(picks_with(1).empty() && picks_with(0).empty());
  add(1, large, 1);
  overtake();
  add(1, small, 1);
  CAF_REQUIRE(picks_with(1).empty());
  queue.leased.clear();
  aut.lease_ended(1);
  CAF_CHECK_EQUAL(picks_with(1), std::string{"1"});
}

CAF_TEST_FIXTURE_SCOPE_END()
