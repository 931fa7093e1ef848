// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of GROUP that supervises the children of a leader and reports their
// state.

#include "actors/failed_check.hpp"
#include "actors/group/group.hpp"
#include "actors/supervise/part_desk.hpp"
#include "runtime/os/log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>

#include <utility>

namespace coppice {

namespace {

/// How long the log may wait for its disk or for other managers. After that,
/// the process must restart.
constexpr auto log_timeout = std::chrono::seconds{30};

} // namespace

std::vector<std::pair<std::string, caf::actor>>
children_of(const lead_info& x) {
  std::vector<std::pair<std::string, caf::actor>> result;
  auto add = [&](const char* name, auto& child) {
    if (child)
      result.emplace_back(name, caf::actor_cast<caf::actor>(child));
  };
  // In the order in which they are told to end.
  add("trigger_scheduler", x.triggers);
  add("client_desk", x.desk);
  add("flow_scheduler", x.flows);
  add("job_scheduler", x.scheduler);
  add("task_tracker", x.tracker);
  add("information_centre", x.centre);
  add("service_store", x.journals);
  add("service_placer", x.placer);
  add("regenerator", x.regenerator);
  add("file_collector", x.collector);
  add("file_desk", x.files);
  return result;
}

caf::result<proto::Reply> group_state::on_request(const proto::Request& x) {
  std::vector<known_part> parts;
  parts.push_back(running_part("state_replicator",
                               caf::actor_cast<caf::actor>(replicator),
                               replicator_since_ms));
  parts.back().row.set_restarts(stops.count);
  parts.back().row.set_last_end(stops.why);
  parts.back().replaceable = true;
  if (!replicator)
    parts.back().row.set_state(proto::TreePart::ENDED);
  else if (auto* wanted = part_to_restart(x);
           wanted && *wanted == "state_replicator")
    return restart_replica();
  for (auto& [child, handle] : children_of(lead)) {
    auto& part = parts.emplace_back(running_part(child, handle, lead_since_ms));
    part.row.set_restarts(lead_restarts);
    part.replaceable = true;
    part.row.set_last_end(last_failures[child]);
    if (auto* wanted = part_to_restart(x); wanted && *wanted == child)
      return restart_lead();
  }
  return answer_for_parts(self, x, {}, std::move(parts));
}

proto::Reply group_state::restart_replica() {
  self->send_exit(replicator, failed_check("a user has restarted it"));
  return said_of_part("is started again, with all parts of "
                      + options.replicate.group);
}

proto::Reply group_state::restart_lead() {
  ++lead_restarts;
  resume_term = term;
  cease_to_lead();
  tell_directory();
  return said_of_part("is started again, with all parts of the leader of "
                      + options.replicate.group
                      + ", because they depend on each other");
}

void group_state::on_lead_failure(const std::string& child,
                                  const caf::error& why) {
  auto& last_lead_end = last_failures[child]
    = describe_end(self->system(), why);
  log::error("{}: {} ended: {}", options.replicate.group, child, last_lead_end);
  auto decision
    = policy->ended("leadership", child_end::failure, self->clock().now());
  // Each leader would fail on the same tables, and take its process along.
  if (decision.give_up && is_actor_fault(why))
    return self->send_exit(replicator, why);
  if (decision.give_up) {
    auto text = options.replicate.group + " gives up after "
                + std::to_string(policy->recent()) + " failures: " + child
                + " ended: " + last_lead_end;
    self->quit(caf::make_error(caf::sec::runtime_error, std::move(text)));
    return;
  }
  restart_lead();
}

void group_state::resume_lead() {
  if (resume_term == 0 || !ending.empty() || !retired.empty() || !replicator)
    return;
  // New children read the tables, where the last proposals of the former ones
  // may not be applied yet. An empty command is applied after all of them.
  self->request(replicator, log_timeout, proto::Command{})
    .then(
      [this](const proto::Outcome& x) {
        if (resume_term == 0 || x.has_error() || !newest.ready || stopping)
          return; // Another manager leads, or is about to.
        term = std::exchange(resume_term, 0);
        begin_to_lead();
        if (lead.tracker)
          self->send(lead.tracker, newest);
        tell_directory();
      },
      [this](const caf::error& why) {
        // Any other error: leadership is lost, and the news of that follows.
        if (why == caf::sec::request_timeout && resume_term != 0 && !stopping)
          self->quit(why);
      });
}

} // namespace coppice
