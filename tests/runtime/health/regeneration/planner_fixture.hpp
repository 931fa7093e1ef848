// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/regeneration/regeneration_planner.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>
#include <set>
#include <string>
#include <utility>

namespace coppice::test::wear {

struct fixture {
  void add_node(const std::string& name, bool manager,
                node_state state = node_state::healthy) {
    proto::NodeCard card;
    card.set_manager(manager);
    card.set_worker(!manager);
    node_entry x;
    x.start = {name, 1};
    x.state = state;
    x.card = card.SerializeAsString();
    nodes.push_back(std::move(x));
    if (manager)
      managers.push_back({name});
  }

  /// Returns a memory measurement that calls for a regeneration.
  static proto::Vital worn() {
    proto::Vital x;
    x.set_name("memory");
    x.set_value(900);
    x.set_limit(1'000);
    x.set_growth_per_hour(10);
    x.set_worn(true);
    return x;
  }

  /// Adds an empty health report from *node*, and returns it.
  proto::VitalsRequest& about(const std::string& node) {
    auto& x = reports.emplace_back();
    x.set_node(node);
    said.push_back(&x);
    return x;
  }

  /// Makes *node* report vitals that call for a regeneration.
  void wear_node(const std::string& node) {
    *about(node).add_vitals() = worn();
  }

  /// Makes an instance of *service* report vitals that call for a regeneration.
  void wear_instance(const std::string& node, const std::string& service) {
    auto& x = *about(node).add_instances();
    x.set_service(service);
    *x.add_vitals() = worn();
  }

  /// Adds a finished regeneration to the history.
  proto::RegenerationRow&
  remember(const std::string& node, const std::string& service,
           proto::RegenerationEnd outcome, int64_t ended_ms) {
    auto& x = all.emplace_back();
    x.set_number(all.size());
    x.set_node(node);
    x.set_service(service);
    x.set_outcome(outcome);
    x.set_ended_ms(ended_ms);
    return x;
  }

  /// Returns the regenerations that the health reports call for.
  std::vector<proto::RegenerationRow> wears(int64_t now_ms = 1'000'000) const {
    return what_wears({all, nodes, managers, said}, policy, {now_ms, now_ms});
  }

  /// Replaces all reports with one in which *x* is the only measurement of the
  /// instance web/0.
  void measure(const proto::Vital& x) {
    said.clear();
    auto& y = *about("w1").add_instances();
    y.set_service("web");
    y.set_epoch(all.size() + 1);
    *y.add_vitals() = x;
  }

  /// Regenerates web/0 up to *times* times, each as soon as the policy allows.
  /// Returns the intervals in seconds, ending in "never" if one exceeds an
  /// hour.
  std::string regeneration_intervals(const proto::Vital& x, int times) {
    std::string out;
    for (int64_t now_ms = 1'000'000, last_ms = now_ms; times > 0;
         now_ms += 1'000) {
      measure(x);
      auto due = wears(now_ms);
      if (due.empty() && now_ms > last_ms + 3'600'000)
        return out + "never";
      if (due.empty())
        continue;
      auto& row = all.emplace_back(due[0]);
      row.add_steps()->set_at_ms(now_ms);
      row.set_ended_ms(now_ms);
      row.set_outcome(proto::REGENERATED);
      out += std::to_string((now_ms - std::exchange(last_ms, now_ms)) / 1'000)
             + ' ';
      --times;
    }
    return out;
  }

  /// Returns a memory measurement above its limit that began at *initial*.
  static proto::Vital full(double initial) {
    auto x = worn();
    x.set_value(2'000);
    x.clear_growth_per_hour();
    x.set_initial(initial);
    return x;
  }

  /// Returns a memory measurement that is far below its limit, but growing.
  static proto::Vital growing() {
    auto x = worn();
    x.set_value(500);
    x.set_left_s(50 * 3'600);
    return x;
  }

  /// Returns whether a regeneration of *node* may begin.
  bool may(const std::string& node) const {
    proto::RegenerationRow x;
    x.set_node(node);
    return may_begin(x, {all, nodes, managers, said}, policy).has_value();
  }

  /// The history of regenerations.
  std::vector<proto::RegenerationRow> all;
  std::vector<node_entry> nodes;
  std::vector<known_manager> managers;
  std::deque<proto::VitalsRequest> reports;
  /// The elements of `reports` that the planner sees.
  std::vector<const proto::VitalsRequest*> said;
  regeneration_policy policy;
};

} // namespace coppice::test::wear
