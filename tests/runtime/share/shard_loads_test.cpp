// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/shard_loads.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

using moves = std::vector<product_move>;

struct fixture {
  void add(const std::string& name, uint32_t shard, uint64_t tasks) {
    auto& product = *products.add_products();
    product.set_name(name);
    product.add_shards(2); // An earlier binding.
    product.add_shards(shard);
    for (auto* kind : {"exec", "noop"}) {
      auto& item = *counts.add_items();
      item.set_product(name);
      item.set_kind(kind);
      item.set_succeeded(tasks / 2);
    }
  }

  proto::ShardsReply loads() const {
    proto::ShardsReply out;
    for (auto* group : {"cluster", "shard-0", "shard-1", "shard-2"})
      out.add_shards()->set_group(group);
    add_shard_loads(products, counts, out);
    return out;
  }

  proto::ProductsReply products;
  proto::CountsReply counts;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(shard_loads_tests, fixture)

CAF_TEST(a product counts for its newest shard and the busiest comes first) {
  add("a", 1, 10);
  add("b", 1, 30);
  auto all = loads();
  CAF_REQUIRE_EQUAL(all.shards(2).products_size(), 2);
  CAF_CHECK(all.shards(2).products(0).product() == "b");
  CAF_CHECK(all.shards(2).products(0).ended() == 30);
  CAF_CHECK(all.shards(3).products().empty());
  CAF_CHECK(suggest_moves(all).empty());
}

CAF_TEST(busy products move to idle shards) {
  add("a", 0, 9'000);
  add("b", 0, 8'000);
  add("c", 0, 7'000);
  CAF_CHECK(suggest_moves(loads()) == (moves{{"a", 1}, {"b", 2}}));
}

CAF_TEST(nothing moves for a small gain) {
  add("a", 0, 1'000'000);
  add("b", 0, 50'000);
  CAF_CHECK(suggest_moves(loads()).empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
