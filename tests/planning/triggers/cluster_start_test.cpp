// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/cluster_start.hpp"

#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture {
  void enter(const std::string& node, uint64_t incarnation) {
    proto::Command x;
    proto::NodeCard card;
    card.set_manager(true);
    x.mutable_node()->set_node(node);
    x.mutable_node()->set_incarnation(incarnation);
    x.mutable_node()->set_registered(card.SerializeAsString());
    aut.run(x);
  }

  void lose(const std::string& node, uint64_t incarnation) {
    proto::Command x;
    x.mutable_node()->set_node(node);
    x.mutable_node()->set_incarnation(incarnation);
    x.mutable_node()->set_down(2);
    aut.run(x);
  }

  /// Records what a leader finds. Returns whether it finds that the cluster has
  /// started.
  bool starts(const std::string& leader, uint64_t incarnation,
              bool settled = false) {
    auto found = aut.read([&](const table_view& view) {
      return note_start(view, {leader, incarnation}, settled);
    });
    if (!found)
      return false;
    proto::Command x;
    *x.mutable_note() = *found;
    aut.run(x);
    return !found->name().empty();
  }

  machine aut;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cluster_start_tests, fixture)

CAF_TEST(the cluster has started when no manager was there before) {
  CAF_CHECK(!starts("a", 1));
  enter("a", 1);
  CAF_CHECK(starts("a", 1));
  CAF_CHECK(!starts("a", 1));
  enter("b", 1);
  enter("c", 1);
  CAF_CHECK(!starts("a", 1));
  CAF_MESSAGE("one after the other starts again");
  enter("a", 2);
  CAF_CHECK(!starts("b", 1));
  enter("b", 2);
  CAF_CHECK(!starts("c", 1));
  enter("c", 2);
  CAF_CHECK(!starts("a", 2));
  CAF_MESSAGE("all are killed, and the first two are back");
  enter("a", 3);
  enter("b", 3);
  CAF_CHECK(!starts("a", 3));
  lose("c", 2);
  CAF_CHECK(starts("b", 3));
  enter("c", 3);
  CAF_CHECK(!starts("b", 3));
}

CAF_TEST(a new manager that leads at once is no start of the cluster) {
  enter("a", 1);
  enter("b", 1);
  CAF_CHECK(starts("a", 1));
  enter("c", 1);
  lose("a", 1);
  CAF_CHECK(!starts("c", 1));
  CAF_CHECK(!starts("c", 1, true));
  enter("a", 2);
  lose("b", 1);
  CAF_CHECK(!starts("c", 1));
}

CAF_TEST_FIXTURE_SCOPE_END()
