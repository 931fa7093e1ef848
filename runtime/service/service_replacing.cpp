// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `service_planner` that decides which instances leave, and where
// and with which revision they start.

#include "runtime/service/service_planner.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"

#include <algorithm>
#include <tuple>

namespace coppice {

namespace {

using bond = service_origin::bond;

void mark_instance_leaving(proto::ServicePlace& x) {
  x.set_status(proto::SERVICE_LEAVING);
  x.clear_why();
  x.clear_warning();
}

bool has_started(const proto::ServicePlace& x) {
  return x.status() == proto::SERVICE_READY
         || x.status() == proto::SERVICE_UNHEALTHY;
}

/// Returns whether any instance runs at the same time as its successor.
bool is_overlapping(const service_look& x) {
  return std::ranges::any_of(x.places, [&](auto& place) {
    auto* twin = x.twin_of(place);
    return twin && is_staying(place) && is_staying(*twin);
  });
}

/// Returns whether a deploy must wait before it replaces another instance.
bool is_trial_in_progress(const service_look& x) {
  return x.row.deploy().has_good()
         && std::ranges::any_of(x.places, [&](auto& place) {
              return x.is_on_trial(place)
                     || (place.status() == proto::SERVICE_LEAVING
                         && x.must_run(place.instance()) && !x.twin_of(place));
            });
}

service_origin origin_of(const proto::ServicePlace& x) {
  return {x.node(), x.revision() == 0 ? bond::leaves : bond::returns};
}

} // namespace

// -- what leaves --------------------------------------------------------------

void service_planner::settle_overlaps(look& x) {
  for (auto old = x.places.begin(); old != x.places.end(); ++old) {
    auto next = std::find_if(old + 1, x.places.end(), [&](auto& y) {
      return y.instance() == old->instance();
    });
    if (next == x.places.end() || !is_staying(*old) || !is_staying(*next))
      continue;
    auto is_current
      = next->revision() == x.row.revision()
        || (x.row.deploy().has_good()
            && next->revision() == x.row.deploy().good().revision());
    // With sticky clients, the trial begins only when the old process stops.
    auto has_passed
      = !x.is_on_trial(*next)
        || (x.row.spec().sticky()
            && has_been_ready(x, *next, min_healthy_time_of(x.row.spec())));
    if (!is_current)
      mark_instance_leaving(*next);
    else if (has_passed && has_been_ready(x, *next, retry_.handover))
      mark_instance_leaving(*old);
  }
}

void service_planner::warn_of_drain(const look& x,
                                    proto::ServicePlace& place) const {
  if (place.has_data() && is_staying(place) && place.warning().empty()
      && hosts.is_held(place.node())
      && !hosts.candidates(x.row.spec(), x.now).empty())
    place.set_warning("it stays on the drained node " + place.node()
                      + ", which has its data; "
                      + describe_fresh_start(x.row, place.instance()));
}

bool service_planner::is_due(look& x, proto::ServicePlace& place) const {
  if (place.renewal() == proto::RENEW_AT_ONCE)
    return true;
  auto has_other_node = [&] {
    return std::ranges::any_of(candidates(x, place.instance(), x.row.spec()),
                               [&](auto& y) { return y.node != place.node(); });
  };
  auto has_reached_node = [&] {
    return std::ranges::any_of(
      candidates(x, place.instance(), x.row.spec()), [&](auto& y) {
        return !y.own_machine_only
               && reach.judge({y.node, y.incarnation}, x.now).gateway.empty();
      });
  };
  auto is_drained = outlives_restart(x.row, place)
                      ? hosts.is_held(place.node())
                      : hosts.is_drained(place.node());
  // If no other node can run the instance, it stays until its node stops.
  auto must_go = place.revision() == 0 || place.renewal() != proto::NO_RENEWAL
                 || (is_drained && has_other_node())
                 || (reach.judge({place.node(), place.incarnation()}, x.now)
                       .should_evacuate
                     && has_reached_node());
  if (!must_go) {
    if (place.revision() == x.row.revision() || is_trial_in_progress(x))
      return false;
    if (!choose(x, place.instance(), origin_of(place), x.row.revision())) {
      if (hosts.settled(x.now))
        place.set_warning(
          look::shortened("revision " + std::to_string(x.row.revision())
                          + " waits: " + why_waiting(x, place.instance())));
      return false;
    }
  }
  if (place.status() != proto::SERVICE_READY)
    return true;
  return x.row.spec().overlap() ? !is_overlapping(x) : x.unavailable() == 0;
}

void service_planner::replace(look& x) {
  auto overlaps = x.row.spec().overlap();
  // Uses an index, because the loop appends successors.
  for (size_t i = 0, n = x.places.size(); i < n; ++i) {
    auto& place = x.places[i];
    auto must_run = x.must_run(place.instance());
    if (is_staying(place)
        && (!must_run
            || (hosts.is_closing(place.node())
                && !outlives_restart(x.row, place))))
      mark_instance_leaving(place);
    if (!must_run || x.twin_of(place))
      continue;
    auto must_go
      = is_staying(place) && !awaits_adoption(x, place) && is_due(x, place);
    if (must_go && (!overlaps || !has_started(place)))
      mark_instance_leaving(place);
    warn_of_drain(x, place);
    // A stopping instance whose successor has failed needs another one, since
    // it may take long to finish its requests.
    if (overlaps && (must_go || place.status() == proto::SERVICE_LEAVING))
      add_successor(x, place);
  }
}

void service_planner::add_successor(look& x, proto::ServicePlace& old) {
  auto instance = old.instance();
  auto next = choose(x, instance, origin_of(old));
  if (!next || x.awaits_trial(instance)
      || pause_of(x, instance, next->revision()))
    return;
  auto& spec = spec_at(x.row, next->revision());
  if (auto on = hosts.former(next->node(), spec, x.now);
      on && !has_room(x, *on, spec, std::nullopt)) {
    if (!is_staying(old)
        || (old.status() == proto::SERVICE_READY && x.unavailable() > 0))
      return;
    x.notes.push_back("service " + x.name() + ": instance "
                      + std::to_string(instance)
                      + " stops before its successor starts, because node "
                      + old.node() + " has no room for both");
    return mark_instance_leaving(old);
  }
  ++load_[next->node()];
  x.places.push_back(std::move(*next));
}

// -- what comes ---------------------------------------------------------------

bool service_planner::has_room(const look& x,
                               const service_hosts::candidate& on,
                               const proto::ServiceSpec& spec,
                               std::optional<uint32_t> without) const {
  auto left = on.room;
  if (auto others = booked_.find(on.node); others != booked_.end())
    for (auto& [service, size] : others->second)
      if (service != x.row.number())
        left = left.less(size);
  for (auto& place : x.places)
    if (place.node() == on.node && !is_over(place)
        && place.instance() != without)
      left = left.less(size_of(spec_at(x.row, place.revision())));
  return left.covers(size_of(spec));
}

std::vector<service_hosts::candidate>
service_planner::candidates(const look& x, uint32_t instance,
                            const proto::ServiceSpec& spec) const {
  auto out = hosts.candidates(spec, x.now);
  if (auto node = x.data_node(instance); !node.empty())
    std::erase_if(out, [&](auto& y) { return y.node != node; });
  if (spec.has_resources())
    std::erase_if(out,
                  [&](auto& y) { return !has_room(x, y, spec, instance); });
  return out;
}

std::optional<service_hosts::candidate>
service_planner::choose(const look& x, uint32_t instance,
                        const service_origin& from, uint64_t revision) const {
  auto& spec = spec_at(x.row, revision);
  auto found = candidates(x, instance, spec);
  auto data_node = x.data_node(instance);
  // Waits until `settled`: suitable nodes may not have found this leader yet.
  if (found.empty() && hosts.settled(x.now))
    if (auto former
        = hosts.former(data_node.empty() ? from.node : data_node, spec, x.now);
        former && has_room(x, *former, spec, instance))
      found.push_back(std::move(*former));
  if (crashes_at_start(x) && !hosts.are_healthy(managers))
    std::erase_if(found, [&](auto& y) { return managers.contains(y.node); });
  auto* pause = pause_of(x, instance, revision);
  auto cost = [&](const service_hosts::candidate& y) {
    auto own = std::ranges::count_if(x.places, [&](auto& z) {
      return z.node() == y.node && z.instance() != instance;
    });
    auto is_last = y.node == from.node;
    auto load = load_.find(y.node);
    return std::tuple{
      y.own_machine_only
        || !reach.judge({y.node, y.incarnation}, x.now).gateway.empty(),
      risk_on(x, y.node),
      pause && pause->where == y.node,
      !(is_last && from.next == bond::returns),
      is_last && from.next == bond::leaves,
      own,
      is_last,
      load == load_.end() ? 0 : load->second};
  };
  auto best = std::ranges::min_element(found, {}, cost);
  return best == found.end() ? std::nullopt : std::optional{*best};
}

std::optional<proto::ServicePlace>
service_planner::choose(const look& x, uint32_t instance,
                        const service_origin& from) const {
  auto revision = x.revision_to_give();
  auto to = choose(x, instance, from, revision);
  if (!to && x.has_good_revision(instance)) {
    revision = x.row.deploy().good().revision();
    to = choose(x, instance, from, revision);
  }
  if (!to)
    return std::nullopt;
  if (from.next == bond::returns && to->node != from.node
      && hosts.is_expected(from.node, x.now))
    return std::nullopt;
  proto::ServicePlace place;
  place.set_instance(instance);
  place.set_node(to->node);
  place.set_incarnation(to->incarnation);
  place.set_revision(revision);
  place.set_has_data(!x.data_node(instance).empty());
  auto& spec = spec_at(x.row, revision);
  place.set_is_adoptable(!spec.exclusive()
                         && spec.form() == proto::PROCESS_SERVICE);
  return place;
}

std::string service_planner::why_waiting(const look& x,
                                         uint32_t instance) const {
  auto node = x.data_node(instance);
  return node.empty() ? hosts.why_none(x.row.spec(), x.now)
                      : "its data is on node " + node
                          + ", which is away or cannot run it; "
                          + describe_fresh_start(x.row, instance);
}

void service_planner::give(look& x) {
  if (x.row.removed())
    return;
  for (auto& place : x.places)
    if (place.node().empty())
      give(x, place);
  // An instance that is scaled away keeps a place as the record of its data.
  auto end = std::max(instances_of(x.row.spec()),
                      x.from.empty() ? 0 : x.from.rbegin()->first + 1);
  for (uint32_t i = 0; i < end; ++i) {
    if (x.has(i) || (!x.is_wanted(i) && x.data_node(i).empty()))
      continue;
    proto::ServicePlace place;
    place.set_instance(i);
    give(x, place);
    if (!place.node().empty() || !place.last_node().empty()
        || !place.why().empty())
      x.places.push_back(std::move(place));
  }
}

void service_planner::give(look& x, proto::ServicePlace& place) {
  auto& from = x.from[place.instance()];
  place.set_last_node(from.node);
  place.set_has_data(from.has_data);
  if (!x.must_run(place.instance()) || x.awaits_trial(place.instance())) {
    place.clear_why();
    return;
  }
  auto next = choose(x, place.instance(), from);
  if (!next) {
    // Nodes may not have found this leader yet.
    if (crashes_at_start(x) && !hosts.are_healthy(managers))
      place.set_why("it has crashed a node, so it starts on a manager only "
                    "while all managers are up");
    else if (hosts.settled(x.now))
      place.set_why(look::shortened(why_waiting(x, place.instance())));
    return;
  }
  // Respects the backoff, since the instance would fail again at once. If it
  // falls back to the last good revision because no node can run the new one,
  // it has not waited for that backoff yet.
  if (auto* pause = pause_of(x, place.instance(), next->revision());
      pause
      && (pause->where == next->node() || crashes_at_start(x)
          || next->revision() != x.revision_to_give()))
    return;
  place = std::move(*next);
  ++load_[place.node()];
}

} // namespace coppice
