// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_hosts.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/service/service_faults.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/share/holdings.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/task/code_fault.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// How long a node that asks is remembered if the list does not have it.
constexpr auto stranger_kept = std::chrono::minutes{10};

bool is_same(const proto::ServiceReport& x, const proto::ServiceReport& y) {
  return x.service() == y.service() && x.instance() == y.instance()
         && x.epoch() == y.epoch() && x.status() == y.status()
         && x.address() == y.address() && x.why() == y.why()
         && x.warning() == y.warning() && x.is_stopping() == y.is_stopping()
         && x.has_data() == y.has_data();
}

} // namespace

service_host_limits host_limits(std::chrono::milliseconds lease) {
  service_host_limits x;
  x.lease = lease;
  x.fresh = longest_wait(x) + std::chrono::seconds{4};
  x.patience = std::max(x.patience, lease);
  return x;
}

std::chrono::milliseconds longest_wait(const service_host_limits& x) {
  return std::min(x.lease / 4, std::chrono::milliseconds{5'000});
}

// -- modifiers ----------------------------------------------------------------

void service_hosts::learn(const node_entry& x) {
  auto& known = list_[x.start.node];
  if (known.row.changed > x.changed)
    return;
  auto card = decode_card(x.card);
  known = {x, {card.labels().begin(), card.labels().end()}, card};
}

bool service_hosts::heard(const proto::ServicesRequest& x, time_point now) {
  auto [found, fresh] = hosts_.try_emplace(x.node());
  auto& known = found->second;
  if (x.incarnation() < known.incarnation)
    return false; // A late request of an earlier start.
  auto same = !fresh && known.incarnation == x.incarnation()
              && known.asked + limits_.fresh > now
              && std::equal(known.reports.begin(), known.reports.end(),
                            x.reports().begin(), x.reports().end(), is_same)
              && known.known == x.known();
  known.incarnation = x.incarnation();
  known.asked = now;
  known.known = x.known();
  known.own_machine_only = x.own_machine_only();
  known.room = from_room(x.room());
  known.is_stopping = x.is_stopping();
  known.reports.assign(x.reports().begin(), x.reports().end());
  // A regenerated node has forgotten its faults, but a gateway may still be
  // repeating the request that has caused one.
  std::erase_if(known.faults, [&](auto& y) {
    return y.call() <= snapshot_call
           || std::ranges::count(x.faults(), y.call(), &proto::CodeFault::call)
                > 0;
  });
  for (auto& y : x.faults())
    append_fault(known.faults, y);
  return !same;
}

void service_hosts::sweep(time_point now) {
  std::erase_if(
    list_, [](auto& x) { return x.second.row.state == node_state::forgotten; });
  std::erase_if(hosts_, [&](auto& x) {
    return list_.count(x.first) == 0 && x.second.asked + stranger_kept < now;
  });
}

// -- properties ---------------------------------------------------------------

const service_hosts::asker* service_hosts::find(const std::string& node,
                                                uint64_t incarnation) const {
  auto found = hosts_.find(node);
  return found != hosts_.end() && found->second.incarnation == incarnation
           ? &found->second
           : nullptr;
}

service_hosts::standing service_hosts::look(const std::string& node,
                                            uint64_t incarnation,
                                            time_point now) const {
  auto asked = hosts_.find(node);
  if (asked != hosts_.end() && asked->second.incarnation > incarnation)
    return standing::gone;
  auto* host = find(node, incarnation);
  auto is_fresh = host && now < host->asked + limits_.fresh;
  auto listed = list_.find(node);
  // Only the node itself can vouch for a start that the list does not know.
  if (listed == list_.end()
      || listed->second.row.start.incarnation < incarnation
      || listed->second.row.state == node_state::forgotten)
    return is_fresh || !settled(now) ? standing::here : standing::lost;
  auto& row = listed->second.row;
  if (row.start.incarnation > incarnation || row.state == node_state::left)
    return standing::gone;
  // Even a recent request proves nothing: the node may have gone down since.
  if (row.state == node_state::down)
    return standing::lost;
  auto heard = host ? host->asked : began_;
  return now < heard + limits_.patience ? standing::here : standing::lost;
}

service_hosts::prospect service_hosts::prospect_of(const std::string& node,
                                                   uint64_t incarnation) const {
  auto listed = list_.find(node);
  if (listed == list_.end() || latest_start(node) > incarnation)
    return prospect::settled;
  auto& row = listed->second.row;
  if (row.regeneration)
    return prospect::regenerated;
  if (row.state == node_state::left || row.state == node_state::forgotten)
    return prospect::settled;
  return row.start.incarnation > incarnation || proves_end(row)
           ? prospect::crashed
           : prospect::silent;
}

uint64_t service_hosts::latest_start(const std::string& node) const {
  auto found = hosts_.find(node);
  return found == hosts_.end() ? 0 : found->second.incarnation;
}

bool service_hosts::is_held(const std::string& node) const {
  auto found = list_.find(node);
  return found != list_.end() && found->second.row.hold;
}

bool service_hosts::is_stopping(const std::string& node) const {
  auto found = hosts_.find(node);
  return found != hosts_.end() && found->second.is_stopping;
}

bool service_hosts::lease_is_over(const std::string& node,
                                  time_point now) const {
  // A former leader may have renewed the lease until this lead began.
  auto last = began_;
  if (auto found = hosts_.find(node); found != hosts_.end())
    last = std::max(last, found->second.asked);
  return now >= last + limits_.lease;
}

bool service_hosts::is_drained(const std::string& node) const {
  auto found = list_.find(node);
  return found != list_.end() && keeps_services_away(found->second.row);
}

bool service_hosts::is_closing(const std::string& node) const {
  auto found = list_.find(node);
  return found != list_.end() && sends_services_away(found->second.row);
}

bool service_hosts::is_for_own_machine(const std::string& node) const {
  auto found = hosts_.find(node);
  return found != hosts_.end() && found->second.own_machine_only;
}

const proto::ServiceReport*
service_hosts::report(const proto::ServicePlace& place,
                      const std::string& service) const {
  auto* host = find(place.node(), place.incarnation());
  if (!host)
    return nullptr;
  for (auto& x : host->reports)
    if (x.service() == service && x.instance() == place.instance()
        && x.epoch() == place.epoch())
      return &x;
  return nullptr;
}

bool service_hosts::lacks(const proto::ServicePlace& place,
                          const std::string& service, uint64_t version) const {
  auto* host = find(place.node(), place.incarnation());
  return host && host->known >= version && !report(place, service);
}

bool service_hosts::is_class_missing(const proto::ServiceSpec& spec) const {
  auto has_workers = false;
  for (auto& [node, x] : list_) {
    if (x.card.worker() && has_code_for(spec, x.card.service_classes()))
      return false;
    has_workers = has_workers || x.card.worker();
  }
  return has_workers;
}

bool service_hosts::has_user_code(const std::string& node) const {
  auto found = list_.find(node);
  return found != list_.end() && found->second.card.has_user_code();
}

const proto::CodeFault*
service_hosts::crash_at(const proto::ServicePlace& place) const {
  // Only the faults that have ended a process have its incarnation.
  if (auto found = hosts_.find(place.node()); found != hosts_.end())
    for (auto& x : found->second.faults)
      if (x.incarnation() == place.incarnation() && x.epoch() == place.epoch())
        return &x;
  return nullptr;
}

std::vector<proto::CodeFault> service_hosts::faults(time_point now) const {
  constexpr size_t max_shared_faults = 256;
  std::vector<proto::CodeFault> out;
  for (auto& [node, x] : hosts_)
    if (now < x.asked + limits_.patience)
      out.insert(out.end(), x.faults.begin(), x.faults.end());
  std::ranges::sort(out, std::greater{}, &proto::CodeFault::epoch);
  out.resize(std::min(out.size(), max_shared_faults));
  return out;
}

bool service_hosts::are_healthy(const std::set<std::string>& nodes) const {
  return std::ranges::all_of(nodes, [this](auto& node) {
    auto found = list_.find(node);
    return found != list_.end()
           && found->second.row.state == node_state::healthy;
  });
}

bool service_hosts::is_reachable(const listed_node& x, time_point now) const {
  auto& row = x.row;
  auto* host = find(row.start.node, row.start.incarnation);
  return row.state == node_state::healthy && host && !host->is_stopping
         && now < host->asked + limits_.fresh;
}

bool service_hosts::may_have_more(const listed_node& x, time_point now) const {
  return is_reachable(x, now) && !keeps_services_away(x.row);
}

std::optional<service_hosts::candidate>
service_hosts::candidate_for(const listed_node& x,
                             const proto::ServiceSpec& spec) const {
  auto& start = x.row.start;
  auto& host = *find(start.node, start.incarnation);
  if (!accepts_fleet(spec, x.card.fleet())
      || !has_code_for(spec, x.card.service_classes()))
    return std::nullopt;
  return candidate{start.node, start.incarnation, host.own_machine_only,
                   host.room};
}

std::vector<service_hosts::candidate>
service_hosts::candidates(const proto::ServiceSpec& spec,
                          time_point now) const {
  auto rules = label_rules_of(spec);
  std::vector<candidate> out;
  for (auto& [node, x] : list_)
    if (may_have_more(x, now) && labels_match(rules, x.labels))
      if (auto y = candidate_for(x, spec))
        out.push_back(std::move(*y));
  return out;
}

std::optional<service_hosts::candidate>
service_hosts::former(const std::string& node, const proto::ServiceSpec& spec,
                      time_point now) const {
  auto x = list_.find(node);
  if (x == list_.end() || !is_reachable(x->second, now)
      || sends_services_away(x->second.row)
      || !labels_match(label_rules_of(spec), x->second.labels))
    return std::nullopt;
  return candidate_for(x->second, spec);
}

bool service_hosts::is_expected(const std::string& node, time_point now) const {
  auto x = list_.find(node);
  return !settled(now) && x != list_.end()
         && x->second.row.state == node_state::healthy
         && !hosts_.contains(node);
}

std::string service_hosts::why_none(const proto::ServiceSpec& spec,
                                    time_point now) const {
  auto rules = label_rules_of(spec);
  if (!candidates(spec, now).empty())
    return "it waits for a node with room for " + describe_size(size_of(spec))
           + "; all are too small, or other services have booked them";
  if (is_class_missing(spec))
    return describe_missing_class(spec);
  std::string mismatch;
  auto any = false;
  for (auto& [node, x] : list_) {
    if (!may_have_more(x, now))
      continue;
    any = true;
    auto why = explain_mismatch(rules, x.labels);
    if (!why && !accepts_fleet(spec, x.card.fleet()))
      return "it runs on a fleet only if it asks for it, with the label fleet="
             + x.card.fleet();
    if (!why && !has_code_for(spec, x.card.service_classes()))
      return "no available node has the service class '" + class_of(spec) + "'";
    if (why && mismatch.empty())
      mismatch = node + " does not meet " + *why;
  }
  if (!any)
    return "there is no worker node that is healthy and not drained";
  return "no worker node has the required labels: " + mismatch;
}

} // namespace coppice
