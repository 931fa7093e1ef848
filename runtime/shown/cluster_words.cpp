// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/shown/cluster_words.hpp"

#include "runtime/health/node_entry.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <format>
#include <map>

namespace coppice {

namespace {

proto::Shown::Tone tone_of_node(const std::string& state) {
  if (state == "healthy" || state == "connected")
    return proto::Shown::OK;
  if (state == "down" || state == "quarantined")
    return proto::Shown::BAD;
  if (state == "regenerating")
    return proto::Shown::RUN;
  return state == "left" || state == "unknown" ? proto::Shown::OFF
                                               : proto::Shown::WARN;
}

proto::Shown show_node(const proto::Node& x, int64_t now) {
  proto::Shown out;
  out.set_state(node_state_name(x));
  out.set_tone(tone_of_node(out.state()));
  out.set_note(node_roles_of(x));
  for (auto& line : node_notes(x, now))
    out.add_lines(std::move(line));
  auto is_up = x.state() == "healthy";
  if (x.drained_ms() != 0 || x.quarantined())
    out.add_actions("release");
  else if (is_up && x.worker())
    out.add_actions("drain");
  if (is_up && x.regeneration() == proto::NO_PHASE)
    out.add_actions("regenerate");
  if (x.state() == "down" || x.state() == "left")
    out.add_actions("forget");
  out.set_version(std::format("{}-{}-{}-{:d}", x.state(), x.incarnation(),
                              x.drained_ms(), x.quarantined()));
  return out;
}

} // namespace

// -- nodes --------------------------------------------------------------------

std::string node_state_name(const proto::Node& x) {
  if (x.suspected())
    return "suspect";
  if (x.regeneration() != proto::NO_PHASE)
    return "regenerating";
  if (x.state() == "healthy" && x.drained_ms() != 0)
    return x.leased() + x.unsent_logs() > 0 ? "draining" : "drained";
  if (x.state() == "healthy" && x.quarantined())
    return "quarantined";
  if (x.state().empty() && x.name().starts_with("client:"))
    return x.quarantined() ? "quarantined"
           : x.connected() ? "connected"
                           : "silent";
  return x.state().empty() ? "unknown" : x.state();
}

std::string node_roles_of(const proto::Node& x) {
  std::vector<std::string> out;
  for (auto [has, role] : {std::pair{x.manager(), "manager"},
                           {x.worker(), "worker"},
                           {!x.api_url().empty(), "gateway"}})
    if (has)
      out.emplace_back(role);
  return join(out, ",");
}

std::string drain_note(const proto::Node& x, int64_t now) {
  auto& name = x.name();
  std::string out
    = "Node " + name + " gets no tasks until 'coppice release " + name + "'; ";
  if (x.leased() == 0)
    return out
           + "no task runs on it, and 'coppice drain --wait' waits for its "
             "services.";
  out += std::to_string(x.leased())
         + (x.leased() == 1 ? " attempt runs on it and moves"
                            : " attempts run on it and move")
         + " at the next checkpoint or restart file";
  auto deadline = x.drain_deadline_ms();
  if (deadline == 0)
    return out + ".";
  return out + (x.leased() == 1 ? ", or is stopped " : ", or are stopped ")
         + (deadline <= now ? "now" : "in " + render_duration(deadline - now))
         + ".";
}

std::vector<std::string> node_notes(const proto::Node& x, int64_t now) {
  std::vector<std::string> out;
  if (x.drained_ms() != 0)
    out.push_back(drain_note(x, now));
  if (x.state() != "healthy" || x.suspected() || x.quarantined())
    out.insert(out.end(), x.notes().begin(), x.notes().end());
  return out;
}

void add_shown(proto::NodesReply& x, int64_t now) {
  std::map<std::string, int> counts;
  for (auto& node : *x.mutable_nodes()) {
    *node.mutable_shown() = show_node(node, now);
    if (node.fleet().empty())
      ++counts[node.shown().state()];
  }
  x.mutable_shown()->set_note(join(counts, ", ", [](auto& y) {
    return std::to_string(y.second) + ' ' + y.first;
  }));
}

// -- services -----------------------------------------------------------------

std::string service_state_text(const proto::ServiceRow& row) {
  if (row.removed())
    return "leaving";
  if (row.stopped())
    return std::ranges::all_of(row.places(),
                               [](auto& x) { return x.node().empty(); })
             ? "stopped"
             : "stopping";
  return std::to_string(ready_instances(row)) + "/"
         + std::to_string(instances_of(row.spec())) + " ready";
}

std::string instance_state_text(const proto::ServiceRow& row,
                                const proto::ServicePlace& x) {
  if (x.node().empty())
    return row.stopped() || is_scaled_away(row, x) ? "stopped" : "waiting";
  return describe(x.status());
}

proto::Shown show_service(const proto::ServiceRow& row) {
  proto::Shown out;
  auto ready = ready_instances(row);
  out.set_state(service_state_text(row));
  out.set_tone(row.stopped() || row.removed()      ? proto::Shown::OFF
               : ready >= instances_of(row.spec()) ? proto::Shown::OK
               : ready > 0                         ? proto::Shown::WARN
                                                   : proto::Shown::BAD);
  for (auto& x : row.places()) {
    auto& part = *out.add_parts();
    part.set_state(instance_state_text(row, x));
    part.set_tone(x.status() == proto::SERVICE_READY ? proto::Shown::OK
                  : row.stopped()                    ? proto::Shown::OFF
                                                     : proto::Shown::WARN);
  }
  if (row.removed())
    return out;
  if (ready > 0 && !row.stopped()) {
    out.add_actions("regenerate");
    out.add_actions("move");
  }
  out.add_actions(row.stopped() ? "start" : "stop");
  out.set_version(std::format(
    "{}-{}-{:d}-{}", row.number(), row.revision(), row.stopped(),
    std::ranges::count_if(row.places(), &proto::ServicePlace::has_data)));
  return out;
}

// -- events -------------------------------------------------------------------

std::string event_text(const proto::Event& x) {
  auto node = "node " + x.node();
  auto start = node + " (start " + std::to_string(x.incarnation()) + ")";
  auto cause = x.cause() == static_cast<uint32_t>(down_cause::refused)
                 ? down_cause::refused
                 : down_cause::silent;
  switch (x.kind()) {
    case proto::Event::REGISTERED:
      return start + " has registered";
    case proto::Event::DOWN:
      return start + " is down: " + describe(cause);
    case proto::Event::LEFT:
      return start + " has left";
    case proto::Event::FORGOTTEN:
      return node + " is forgotten";
    case proto::Event::DRAINED:
      return node + " is drained";
    case proto::Event::RELEASED:
      return node + " is not drained any more";
    case proto::Event::REGENERATION:
    case proto::Event::NOTE:
    case proto::Event::ACTION:
      return x.more() == 0 ? x.text()
                           : std::format("{} and {} more", x.text(), x.more());
    default:
      return "something that this version does not know";
  }
}

} // namespace coppice
