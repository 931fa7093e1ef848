// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/cluster_info.hpp"

#include "proto/node_list.pb.h"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a node is gone only once a list has arrived without it) {
  cluster_info aut;
  CAF_CHECK(!aut.is_gone("n1"));
  proto::NodeCard card;
  card.set_fleet("spot");
  std::vector<node_entry> rows(2);
  rows[0].start = {"n1", 1};
  rows[0].card = card.SerializeAsString();
  rows[1].start = {"n2", 1};
  aut.update(rows, nullptr);
  CAF_CHECK(!aut.is_gone("n1") && !aut.is_gone("client:c"));
  rows[0].state = node_state::forgotten;
  aut.update(rows, nullptr);
  CAF_CHECK(aut.is_gone("n1") && aut.is_in_fleet("n1"));
  aut.forget("n1");
  CAF_CHECK(!aut.is_in_fleet("n1"));
}

CAF_TEST(the workers in the list are counted until they are forgotten) {
  proto::NodeCard card;
  card.set_worker(true);
  std::vector<node_entry> rows(3);
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[i].start = {"n" + std::to_string(i), 1};
    rows[i].card = i > 0 ? card.SerializeAsString() : "";
  }
  cluster_info aut;
  aut.update(rows, nullptr);
  CAF_CHECK_EQUAL(aut.count_workers(), 2u);
  rows[1].state = node_state::forgotten;
  aut.update(rows, nullptr);
  CAF_CHECK_EQUAL(aut.count_workers(), 1u);
}

CAF_TEST(only a drained node gets drain orders) {
  node_entry row;
  row.start = {"n1", 1};
  row.hold = node_hold{0, 5'000};
  cluster_info aut;
  aut.update({row}, nullptr);
  proto::ReportAck ack;
  aut.add_drain_orders("n2", {}, ack);
  CAF_CHECK(ack.drain() == proto::NO_DRAIN && !aut.is_drained("n2"));
  aut.add_drain_orders("n1", {}, ack);
  CAF_CHECK(ack.drain() == proto::MOVE_ATTEMPTS
            && ack.drain_left_ms() == 5'000);
}
