// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/deploy_progress.hpp"
#include "runtime/service/host_plan.hpp"
#include "runtime/service/service_planner.hpp"
#include "runtime/service/service_rules.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "tests/storage/machine.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace coppice::test {

/// Simulates the service "web" with the real planner, tables and `plan_host`,
/// and with fake processes that are ready after 1 s. The program name in the
/// spec selects their behaviour: "broken" does not start, "crashes" exits after
/// 4 s, "sick" turns unhealthy after 2 s, and "tires" turns unhealthy after 13
/// s.
class deploy_world {
public:
  using ms = std::chrono::milliseconds;

  deploy_world() {
    proto::Command x;
    x.mutable_shard()->add_founders(1);
    m.run(x);
    elect();
  }

  // -- what users do ----------------------------------------------------------

  /// Returns the spec of a service with *n* instances of *program*.
  static proto::ServiceSpec web(const std::string& program, uint32_t n = 1,
                                bool overlap = false) {
    proto::ServiceSpec x;
    x.set_name("web");
    x.set_form(proto::PROCESS_SERVICE);
    x.add_command(program);
    x.set_instances(n);
    x.set_overlap(overlap);
    return x;
  }

  template <class F>
  proto::ServiceOutcome change(F set) {
    proto::Command x;
    x.mutable_service()->set_name("web");
    set(*x.mutable_service());
    auto outcome = m.run(x).service();
    if (!outcome.has_error())
      changed = outcome.row();
    return outcome;
  }

  proto::ServiceOutcome apply(const proto::ServiceSpec& spec) {
    return change([&](auto& x) {
      x.set_name(spec.name());
      *x.mutable_applied() = spec;
    });
  }

  /// Marks the first placement of an instance for replacement, as a
  /// regeneration does.
  void renew(uint32_t instance, proto::ServiceRenewal how) {
    auto x = row();
    auto place = std::ranges::find(*x.mutable_places(), instance,
                                   &proto::ServicePlace::instance);
    if (place == x.mutable_places()->end() || place->node().empty())
      return;
    place->set_renewal(how);
    change([&](auto& y) {
      y.set_based_on(x.changed());
      *y.mutable_placed()->mutable_places() = x.places();
    });
  }

  // -- what happens -----------------------------------------------------------

  /// Starts or restarts a node. A restart loses the node's processes.
  void boot(const std::string& name) {
    auto& x = nodes[name];
    x.entry.start = {name, x.entry.start.incarnation + 1};
    x.entry.changed = {1, ++list_version_};
    x.processes.clear();
    planner->hosts.learn(x.entry);
  }

  /// Replaces the leader.
  void elect() {
    planner.emplace(service_host_limits{}, service_retry_limits{}, now);
    for (auto& [name, x] : nodes)
      planner->hosts.learn(x.entry);
  }

  void crash(uint32_t instance) {
    for (auto& [name, node] : nodes)
      for (auto& [key, x] : node.processes)
        if (key.who.instance == instance)
          x.program = "broken";
  }

  void pass(ms time) {
    for (; time > ms{0}; time -= tick) {
      now += tick;
      m.now_ms += tick.count();
      for (auto& [name, node] : nodes)
        run(node);
      for (auto i = 0; step(); ++i)
        demand(i < 10, "the planner comes to rest");
      min_serving = std::min(min_serving, serving().size());
    }
  }

  /// Waits as `--wait` does for the last change.
  deploy_progress wait() {
    for (auto i = 0;; ++i) {
      auto x = row();
      auto progress = progress_of(changed, &x);
      if (progress.state != deploy_progress::state_type::under_way)
        return progress;
      demand(i < 2'000, "the change ends: " + progress.text);
      pass(tick);
    }
  }

  // -- what can be seen -------------------------------------------------------

  proto::ServiceRow row() const {
    return m.read([](const table_view& x) {
      return get_service(x, "web").value_or(proto::ServiceRow{});
    });
  }

  /// Returns the instances that have a ready process.
  std::set<uint32_t> serving() const {
    std::set<uint32_t> out;
    for (auto& [name, node] : nodes)
      for (auto& [key, x] : node.processes)
        if (x.status == proto::SERVICE_READY)
          out.insert(key.who.instance);
    return out;
  }

  /// Returns the programs of all processes that run, sorted.
  std::string programs() const {
    std::multiset<std::string> all;
    for (auto& [name, node] : nodes)
      for (auto& [key, x] : node.processes)
        if (!x.state.over)
          all.insert(x.program);
    std::string out;
    for (auto& x : all)
      out += (out.empty() ? "" : " ") + x;
    return out;
  }

  std::string events() const {
    return m.read([](const table_view& view) {
      std::string out;
      for (auto& x : get_events(view, 0, 1'000))
        out += x.name() + ": " + x.text() + '\n';
      return out;
    });
  }

  struct process {
    std::string program;
    ms age{0};
    hosted_instance state{};
    proto::ServiceStatus status = proto::SERVICE_STARTING;
    /// The process has requests in flight that keep it from stopping.
    bool is_busy = false;
  };

  struct host {
    node_entry entry;
    std::map<instance_key, process> processes;
  };

  static constexpr ms tick{250};

  machine m;
  service_planner::time_point now{std::chrono::hours{1}};
  std::optional<service_planner> planner;
  std::map<std::string, host> nodes;
  /// The service's row right after the last accepted `change`.
  proto::ServiceRow changed;
  /// Number of starts, by program.
  std::map<std::string, int> starts;
  /// Programs that have been removed from the disks.
  std::set<std::string> missing;
  /// The lowest number of ready instances since a test last set this field.
  size_t min_serving = 0;

private:
  static proto::ServiceStatus status_of(const process& x) {
    using namespace std::chrono_literals;
    if (x.state.leaving)
      return x.is_busy ? proto::SERVICE_LEAVING : proto::SERVICE_STOPPED;
    if (x.program == "broken" || (x.program == "crashes" && x.age > 4s))
      return proto::SERVICE_FAILED;
    if ((x.program == "sick" && x.age > 2s)
        || (x.program == "tires" && x.age > 13s))
      return proto::SERVICE_UNHEALTHY;
    return x.age >= 1s ? proto::SERVICE_READY : proto::SERVICE_STARTING;
  }

  /// Starts and stops the processes of *node* as *rows* demand.
  void follow(host& node, const proto::ServicesReply& rows) {
    std::map<instance_key, hosted_instance> has;
    for (auto& [key, x] : node.processes)
      has[key] = x.state;
    auto& start = node.entry.start;
    auto plan = plan_host(rows, start.node, start.incarnation, has);
    for (auto& key : plan.forget)
      node.processes.erase(key);
    for (auto* keys : {&plan.leave, &plan.end})
      for (auto& key : *keys)
        node.processes[key].state.leaving = true;
    for (auto [of, place] : plan.start) {
      auto& program = spec_at(*of, place->revision()).command(0);
      ++starts[program];
      node.processes[{{"web", place->instance()}, place->epoch()}]
        = {missing.contains(program) ? "broken" : program};
    }
  }

  void run(host& node) {
    proto::ServicesReply rows;
    *rows.add_services() = row();
    follow(node, rows);
    proto::ServicesRequest poll;
    poll.set_node(node.entry.start.node);
    poll.set_incarnation(node.entry.start.incarnation);
    poll.set_known(rows.services(0).changed());
    for (auto& [key, x] : node.processes) {
      x.age += tick;
      if (!x.state.over)
        x.status = status_of(x);
      x.state.over = x.status == proto::SERVICE_STOPPED
                     || x.status == proto::SERVICE_FAILED;
      auto& report = *poll.add_reports();
      report.set_service("web");
      report.set_instance(key.who.instance);
      report.set_epoch(key.epoch);
      report.set_status(x.status);
      report.set_why(x.status == proto::SERVICE_FAILED ? "exit code 1" : "");
    }
    planner->hosts.heard(poll, now);
  }

  bool step() {
    auto all = m.read([](const table_view& x) { return get_services(x); });
    auto next = planner->next(all, {}, {}, now);
    if (!next)
      return false;
    proto::Command x;
    *x.mutable_service() = command_for(*next);
    auto outcome = m.run(x).service();
    demand(!outcome.has_error(), outcome.error().message());
    return true;
  }

  uint64_t list_version_ = 0;
};

} // namespace coppice::test
