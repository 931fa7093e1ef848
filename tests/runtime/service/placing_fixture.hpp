// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/node_list.pb.h"
#include "runtime/service/service_planner.hpp"

#include <caf/test/unit_test.hpp>

namespace coppice::test {

using namespace std::chrono_literals;

using step_kind = service_step::kind_type;

/// Runs the service planner, and applies its decisions as the state machine
/// would.
struct placing_fixture {
  placing_fixture() {
    make_planner();
  }

  void make_planner() {
    planner.emplace(limits, service_retry_limits{}, now);
  }

  // -- nodes ------------------------------------------------------------------

  node_entry entry(const std::string& node, uint64_t incarnation) {
    node_entry x;
    x.start = {node, incarnation};
    x.changed = {1, ++list_version_counter};
    auto card = cards[node];
    card.set_worker(true);
    for (auto& label : labels[node])
      card.add_labels(label);
    x.card = card.SerializeAsString();
    return x;
  }

  /// Tells the planner the state of a node.
  void learn(const node_entry& x) {
    planner->hosts.learn(x);
  }

  /// Adds a healthy node that polls.
  void enter(const std::string& node, uint64_t incarnation = 1) {
    learn(entry(node, incarnation));
    alive[node] = incarnation;
    poll(node);
  }

  /// Tells the planner that *node* has gone, and is in *state*.
  void end(const std::string& node, node_state state,
           down_cause cause = down_cause::none) {
    auto x = entry(node, alive[node]);
    x.state = state;
    x.cause = cause;
    alive.erase(node);
    learn(x);
  }

  void drain(const std::string& node) {
    auto x = entry(node, alive[node]);
    x.hold = node_hold{1, 0};
    learn(x);
  }

  /// Sends a poll from *node*. Its instances have the status that `reports`
  /// gives for the node; by default they are ready, or stopped if they were
  /// leaving.
  void poll(const std::string& node) {
    proto::ServicesRequest x;
    x.set_node(node);
    x.set_incarnation(alive.at(node));
    x.set_known(version);
    x.mutable_faults()->Add(faults[node].begin(), faults[node].end());
    *x.mutable_room() = room;
    for (auto& row : rows)
      for (auto& place : row.places()) {
        if (place.node() != node
            || (place.incarnation() != alive.at(node) && !adopts))
          continue;
        auto& out = *x.add_reports();
        out.set_service(row.spec().name());
        out.set_instance(place.instance());
        out.set_epoch(place.epoch());
        out.set_address(node + ":80");
        if (auto found = data.find(node); found != data.end())
          out.set_has_data(found->second);
        auto configured = reports.find(node);
        out.set_status(configured != reports.end() ? configured->second
                       : place.status() == proto::SERVICE_LEAVING
                         ? proto::SERVICE_STOPPED
                         : proto::SERVICE_READY);
      }
    planner->hosts.heard(x, now);
  }

  void poll_all() {
    for (auto& [node, incarnation] : alive)
      poll(node);
  }

  // -- services ---------------------------------------------------------------

  proto::ServiceRow& add(const std::string& name, uint32_t instances = 1) {
    auto& row = rows.emplace_back();
    row.mutable_spec()->set_name(name);
    row.mutable_spec()->set_form(proto::PROCESS_SERVICE);
    row.mutable_spec()->add_command("run");
    row.mutable_spec()->set_instances(instances);
    row.set_number(static_cast<uint32_t>(rows.size()));
    row.set_revision(1);
    row.set_changed(++version);
    return row;
  }

  std::optional<service_step> step() {
    auto x = planner->next(rows, dropped, {}, now);
    if (!x || x->kind == step_kind::drop)
      return x;
    auto row = std::find_if(rows.begin(), rows.end(), [&](auto& y) {
      return y.spec().name() == x->service;
    });
    if (x->kind == step_kind::erase) {
      rows.erase(row);
      return x;
    }
    row->clear_places();
    for (auto place : x->places) {
      if (place.epoch() == 0)
        place.set_epoch(++version);
      *row->add_places() = place;
    }
    row->set_changed(++version);
    ++commands;
    return x;
  }

  /// Applies the planner's steps until there are none, without advancing the
  /// clock. All nodes poll after each step.
  void settle() {
    for (auto i = 0; i < 100; ++i) {
      auto idle = !step();
      poll_all();
      if (idle && !planner->next(rows, dropped, {}, now))
        return;
    }
    CAF_FAIL("it never comes to rest");
  }

  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 500ms) {
      now += 500ms;
      poll_all();
      step();
    }
  }

  /// Returns the placement of instance *i* of the service at index *row*.
  const proto::ServicePlace& place(size_t row = 0, int i = 0) {
    static const proto::ServicePlace nothing;
    return rows.at(row).places_size() > i ? rows.at(row).places(i) : nothing;
  }

  const std::string& node(size_t row = 0, int i = 0) {
    return place(row, i).node();
  }

  service_host_limits limits;
  service_planner::time_point now{1h};
  std::optional<service_planner> planner;
  std::vector<proto::ServiceRow> rows;
  std::set<std::string> dropped;
  /// The incarnation of each node that is up.
  std::map<std::string, uint64_t> alive;
  std::map<std::string, proto::ServiceStatus> reports;
  std::map<std::string, std::vector<std::string>> labels;
  std::map<std::string, proto::NodeCard> cards;
  /// Whether the instances on a node report that they have data.
  std::map<std::string, bool> data;
  std::map<std::string, std::vector<proto::CodeFault>> faults;
  uint64_t version = 1;
  uint64_t list_version_counter = 0;
  /// How many commands the planner has proposed.
  int commands = 0;
  /// The capacity that each node reports.
  proto::Room room;
  /// Whether a restarted node still reports the instances of its previous
  /// incarnation.
  bool adopts = false;
};

} // namespace coppice::test
