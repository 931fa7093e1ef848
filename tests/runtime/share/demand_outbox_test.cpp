// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/demand_outbox.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using shards = std::vector<uint32_t>;

/// Shard 0 of three, after its introduction.
struct fixture {
  fixture() {
    aut.set_shards(3, 0);
    for (auto& x : aut.take_due(now)) {
      CAF_CHECK(x.is_first() && x.items().empty());
      aut.on_answer(x.to_shard(), true, now);
    }
  }

  void update(const std::vector<uint32_t>& products) {
    proto::Demand x;
    for (auto product : products)
      x.add_items()->set_product(product);
    aut.update(x, now);
  }

  /// Returns the receivers of the due messages, which all arrive.
  shards deliver() {
    shards out;
    for (auto& x : aut.take_due(now)) {
      out.push_back(x.to_shard());
      aut.on_answer(x.to_shard(), true, now);
    }
    return out;
  }

  demand_outbox aut;
  std::chrono::milliseconds now = 1h;
  const shards both{1, 2};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(demand_outbox_tests, fixture)

CAF_TEST(a demand is sent when it changes) {
  CAF_CHECK(!aut.has_work());
  update({1, 2});
  CAF_CHECK_EQUAL(deliver(), both);
  now += 59s;
  update({2, 1});
  CAF_CHECK(deliver().empty());
  now += 1s;
  update({2, 1});
  CAF_CHECK_EQUAL(deliver(), both);
  update({});
  CAF_CHECK_EQUAL(deliver(), both);
  now += 1h;
  update({});
  CAF_CHECK(!aut.has_work());
}

CAF_TEST(a slow receiver gets only the latest demand) {
  update({1});
  aut.take_due(now);
  update({2});
  update({3});
  CAF_CHECK(aut.take_due(now).empty());
  aut.on_answer(2, true, now);
  auto due = aut.take_due(now);
  CAF_REQUIRE_EQUAL(due.size(), 1u);
  CAF_CHECK(due[0].to_shard() == 2 && due[0].items(0).product() == 3);
}

CAF_TEST(a new leader and a lost message get the demand again) {
  update({1});
  aut.take_due(now);
  aut.on_new_leader(1);
  aut.on_answer(1, true, now);
  aut.on_answer(2, false, now);
  CAF_CHECK_EQUAL(deliver(), shards{1});
  now += demand_outbox::retry_delay;
  CAF_CHECK_EQUAL(deliver(), shards{2});
}

CAF_TEST_FIXTURE_SCOPE_END()
