// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/damage_permit.hpp"

#include "tests/runtime/health/regeneration/planner_fixture.hpp"

using namespace coppice;

namespace {

/// Three managers, of which "a" reports damaged data.
struct fixture : test::wear::fixture {
  fixture() {
    for (auto* name : {"a", "b", "c"}) {
      add_node(name, true);
      about(name);
    }
    reports[0].set_damage("a page");
  }

  /// Returns the manager that is permitted to discard its damaged data; empty
  /// if there is none.
  std::string review() {
    auto row
      = aut.review({all, nodes, managers, said}, policy, now_ms += 1'000);
    return row ? row->node() : "";
  }

  /// Calls `review` after all managers have completed the requested data check.
  std::string review_checked() {
    review();
    for (auto& x : reports)
      x.set_checked(aut.check());
    return review();
  }

  /// The object under test.
  damage_permit aut;
  int64_t now_ms = 1'000'000;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(damage_permit_tests, fixture)

CAF_TEST(a permit needs a fresh check of each other manager) {
  CAF_CHECK_EQUAL(review(), "");
  reports[1].set_checked(aut.check());
  CAF_CHECK_EQUAL(review(), "");
  reports[2].set_checked(aut.check());
  CAF_CHECK_EQUAL(review(), "a");
  CAF_CHECK_EQUAL(review(), "");
  CAF_CHECK_EQUAL(aut.refusal("a"), "");
}

CAF_TEST(nobody checks without damage) {
  reports[0].clear_damage();
  CAF_CHECK_EQUAL(review(), "");
  CAF_CHECK_EQUAL(aut.check(), 0u);
}

CAF_TEST(two managers with damage both keep their data) {
  reports[1].set_damage("a row");
  CAF_CHECK_EQUAL(review_checked(), "");
  CAF_CHECK_EQUAL(aut.refusal("a"), "manager b has damage, too");
  CAF_CHECK_EQUAL(aut.refusal("b"), "manager a has damage, too");
}

CAF_TEST(all others must be there and vote) {
  reports[2].set_learns(1);
  CAF_CHECK_EQUAL(review_checked(), "");
  said.pop_back();
  CAF_CHECK_EQUAL(review_checked(), "");
  CAF_CHECK_EQUAL(aut.refusal("a"), "manager c is not healthy");
  managers.pop_back();
  CAF_CHECK_EQUAL(review_checked(), "");
  CAF_CHECK(aut.refusal("a").starts_with(
    "regenerating a replica needs at least three managers"));
}

CAF_TEST(a manager without room keeps its data) {
  reports[0].set_obstacle("no room");
  CAF_CHECK_EQUAL(review_checked(), "");
  CAF_CHECK_EQUAL(aut.refusal("a"), "no room");
}

CAF_TEST(a disk that keeps losing data gets three permits a day) {
  for (auto i = 0; i < max_permits_per_day; ++i) {
    CAF_CHECK_EQUAL(review_checked(), "a");
    remember("a", "", proto::REGENERATED, now_ms).set_cause(proto::DAMAGE);
  }
  CAF_CHECK_EQUAL(review_checked(), "");
  CAF_CHECK(aut.refusal("a").ends_with("replace its disk"));
  now_ms += int64_t{24} * 3'600'000;
  CAF_CHECK_EQUAL(review_checked(), "a");
}

CAF_TEST_FIXTURE_SCOPE_END()
