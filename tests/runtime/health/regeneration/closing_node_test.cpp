// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/closing_node.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

closing_node in_phase(proto::RegenerationPhase x) {
  closing_node node;
  node.incarnation = 5;
  node.follow(node_regeneration{1, x, 0, 0, 5});
  node.leads = 0;
  return node;
}

} // namespace

CAF_TEST(a node that is left alone waits for nothing) {
  closing_node node;
  CAF_CHECK(!node.follow(std::nullopt));
  CAF_CHECK(!node.is_closing());
  CAF_CHECK(node.waits_for().empty());
}

CAF_TEST(the start that has grown again is not cut back) {
  auto node = in_phase(proto::DRAIN);
  CAF_CHECK(node.is_closing());
  node.incarnation = 6;
  CAF_CHECK(!node.is_closing());
}

CAF_TEST(what it has to do comes in its order) {
  auto node = in_phase(proto::DRAIN);
  node.is_gateway = true;
  node.taken_slots = 2;
  node.has_clients = true;
  node.leads.reset();
  CAF_CHECK_EQUAL(node.waits_for(), "its groups");
  node.leads = 1;
  CAF_CHECK_EQUAL(node.waits_for(), "another manager to lead 1 groups");
  node.leads = 0;
  CAF_CHECK_EQUAL(node.waits_for(), "tasks in 2 slots");
  node.taken_slots = 0;
  CAF_CHECK_EQUAL(node.waits_for(), "its gateway's turn to close");
  node.services = proto::VitalsReply::STOP;
  CAF_CHECK_EQUAL(node.waits_for(), "the clients of its gateway");
  node.has_clients = false;
  CAF_CHECK(node.waits_for().empty());
}

CAF_TEST(services go along once no task runs) {
  auto node = in_phase(proto::DRAIN);
  node.services = proto::VitalsReply::STOP;
  node.taken_slots = 1;
  CAF_CHECK(!node.takes_services_along());
  node.taken_slots = 0;
  CAF_CHECK(node.takes_services_along());
  // Services that have stopped are not counted.
  node.is_closed = true;
  CAF_CHECK(node.follow(node_regeneration{1, proto::CAPTURE, 0, 0, 5}));
  CAF_CHECK(!node.services);
  CAF_CHECK(node.takes_services_along());
}

CAF_TEST(another regeneration asks anew what it leads) {
  auto node = in_phase(proto::DRAIN);
  node.follow(node_regeneration{1, proto::CAPTURE, 0, 0, 5});
  CAF_CHECK(node.leads);
  node.follow(node_regeneration{2, proto::QUIESCE, 0, 0, 5});
  CAF_CHECK(!node.leads);
}

CAF_TEST(a node that could not start again does not begin) {
  auto node = in_phase(proto::QUIESCE);
  node.lacks_processes = true;
  CAF_CHECK(node.waits_for().ends_with("limit of processes"));
}
