// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Due times that pass while nodes are away, or before a restore.

#include "planning/triggers/definition_mirror.hpp"
#include "planning/triggers/node_firings.hpp"
#include "planning/triggers/schedule_edits.hpp"
#include "runtime/trigger/last_run_concern.hpp"
#include "storage/rows/last_run_rows.hpp"
#include "tests/planning/trigger_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>
#include <set>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t hour = 3'600;

/// The cluster, and the own cluster of its only worker. It is 00:00 UTC.
struct cluster_and_node {
  cluster_and_node() {
    pass(24 * hour - cluster.now % (24 * hour));
    node.leader.stand_at({"w", {}, {}, {}});
  }

  void pass(int64_t seconds) {
    cluster.pass(seconds);
    node.pass(seconds);
  }

  void define(const std::string& cron, const std::string& where,
              proto::Missed missed = proto::MISSED_ONCE) {
    auto x = trigger_fixture::trigger("p/t", "");
    x.mutable_schedule()->add_cron(cron);
    x.mutable_schedule()->set_where(where);
    x.mutable_schedule()->set_missed(missed);
    cluster.define(x);
  }

  /// Gives the node the cluster's definitions.
  void follow() {
    proto::FollowReply all;
    cluster.cluster.read([&](const table_view& view) {
      add_page(view, "", {}, all);
      return 0;
    });
    node.commit(node.cluster.read([&](const table_view& view) {
      auto out = mirror_command(view, all);
      add_schedule_edits(view, node.leader, node.now * 1'000, out, all);
      return out;
    }));
    node.leader.restart();
  }

  /// Returns the warning of `status`; empty if there is none.
  std::string warning() {
    cluster.work();
    auto last = cluster.cluster.read([](const table_view& view) {
      return get_last_run(view, definition_kind::trigger, "p/t");
    });
    return last && needs_attention(*last)
             ? concern_of(*last, {}, cluster.now).text()
             : "";
  }

  trigger_fixture cluster;
  trigger_fixture node;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(missed_times_tests, cluster_and_node)

CAF_TEST(a node that learns of an edit late loses no night) {
  define("0 3 * * *", "every-node");
  follow();
  pass(hour);
  define("0 2 * * *", "every-node");
  pass(hour + hour / 2);
  node.work();
  follow();
  node.work();
  CAF_REQUIRE_EQUAL(node.started.size(), 1u);
  CAF_CHECK(node.started.begin()->ends_with("T02:00"));
}

CAF_TEST(a node that joins does not catch up) {
  define("0 2 * * *", "every-node");
  pass(3 * hour);
  follow();
  node.work();
  CAF_CHECK(node.started.empty());
}

CAF_TEST(status names a trigger whose nodes were all down) {
  define("0 * * * *", "every-node");
  pass(hour + 2 * late_after_s);
  CAF_CHECK(warning().empty()); // A long run is reported only at its end.
  cluster.set_worker(false);
  pass(hour);
  auto text = warning();
  CAF_CHECK_EQUAL(text,
                  "p/t missed its run at 02:00: none of its nodes is healthy");
}

CAF_TEST(status names a trigger whose service had no node) {
  define("0 * * * *", "resource:db");
  pass(hour + 10);
  CAF_CHECK(warning().empty()); // The service may just be moving.
  pass(late_after_s);
  auto text = warning();
  CAF_CHECK_EQUAL(
    text,
    "p/t missed its run at 01:00: its service db is not ready on any node");
}

CAF_TEST(status names a trigger that a restore has skipped) {
  define("0 2 * * *", "");
  pass(hour);
  cluster.restore();
  CAF_CHECK(warning().empty());
  pass(2 * hour);
  cluster.restore();
  CAF_CHECK(warning().starts_with(
    "p/t missed its run at 02:00: the cluster was restored"));
  CAF_CHECK(cluster.started.empty());
}

CAF_TEST(a node reports a time that it has missed) {
  define("0 2 * * *", "every-node", proto::MISSED_SKIP);
  follow();
  pass(3 * hour);
  node.work();
  auto reports = node.given_up("p/t");
  CAF_REQUIRE_EQUAL(reports.size(), 1u);
  auto end = cluster.cluster.read(
    [&](const table_view& view) { return find_end(view, reports[0]); });
  CAF_REQUIRE(end.has_value());
  CAF_CHECK(end->state() == proto::SKIPPED);
  CAF_CHECK(end->cause().text().starts_with("on w, it could not start"));
}

CAF_TEST_FIXTURE_SCOPE_END()
