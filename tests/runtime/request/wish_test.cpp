// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/wish.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

CAF_TEST(what people want of the cluster has words) {
  proto::Request x;
  x.mutable_drain()->set_node("w1");
  CAF_CHECK_EQUAL(wish_of(x), "drain node w1");
  x.mutable_drain()->set_deadline_ms(60'000);
  CAF_CHECK_EQUAL(wish_of(x), "drain node w1 within 1m");
  x.mutable_service()->set_remove("web");
  CAF_CHECK_EQUAL(wish_of(x), "remove service web");
  auto& change = *x.mutable_change_flows()->mutable_change();
  change.add_put()->set_name("p/f");
  change.add_pause("p/t");
  CAF_CHECK_EQUAL(wish_of(x), "define flow p/f; pause trigger p/t");
  CAF_CHECK_EQUAL(only_product_in(change), "p");
  change.add_remove("other/f");
  CAF_CHECK_EQUAL(only_product_in(change), "");
  x.mutable_part()->set_node("w1");
  x.mutable_part()->add_path("worker");
  x.mutable_part()->set_inspect(true);
  CAF_CHECK(wish_of(x).empty());
  x.mutable_part()->set_restart(true);
  CAF_CHECK_EQUAL(wish_of(x), "restart part worker of node w1");
}

CAF_TEST(reads and tasks are no wish) {
  proto::Request x;
  CAF_CHECK(wish_of(x).empty());
  x.mutable_submit();
  CAF_CHECK(wish_of(x).empty());
  x.mutable_nodes();
  CAF_CHECK(wish_of(x).empty());
}

CAF_TEST(a wish fits an event) {
  proto::Request x;
  x.mutable_regenerate()->set_target(std::string(5'000, 'x'));
  CAF_CHECK(wish_of(x).size() <= 1'024);
}
