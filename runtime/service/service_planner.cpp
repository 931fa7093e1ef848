// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_planner.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>

namespace coppice {

namespace {

using standing = service_hosts::standing;

/// Stops a successor on another node once the old process turns out to have
/// data. Many programs write that only when they stop.
void recall_successors(service_look& x) {
  for (auto& next : x.places)
    if (auto* old = x.twin_of(next);
        old && old->has_data() && old->epoch() < next.epoch()
        && old->node() != next.node() && !next.has_data()) {
      next.set_leaves_data(true);
      if (is_staying(next))
        next.set_status(proto::SERVICE_LEAVING);
    }
}

bool is_equal(const std::vector<proto::ServicePlace>& xs,
              const proto::ServiceRow& row) {
  return std::equal(xs.begin(), xs.end(), row.places().begin(),
                    row.places().end(), [](auto& x, auto& y) {
                      return x.SerializeAsString() == y.SerializeAsString();
                    });
}

} // namespace

proto::ServiceCommand command_for(const service_step& x) {
  proto::ServiceCommand out;
  out.set_name(x.service);
  out.set_based_on(x.based_on);
  if (x.kind == service_step::kind_type::erase)
    out.set_erased(true);
  else if (x.kind == service_step::kind_type::finish)
    out.set_deployed(true);
  else if (x.kind == service_step::kind_type::give_up)
    out.set_failed(x.why);
  else
    out.mutable_placed()->mutable_places()->Add(x.places.begin(),
                                                x.places.end());
  return out;
}

result<std::vector<proto::ServicePlace>>
kill_leaving(const proto::ServiceRow& row, std::optional<uint32_t> instance) {
  std::vector<proto::ServicePlace> out{row.places().begin(),
                                       row.places().end()};
  for (auto& x : out)
    if ((x.status() == proto::SERVICE_LEAVING || x.is_stopping()
         || (row.stopped() && is_staying(x)))
        && instance.value_or(x.instance()) == x.instance())
      x.set_is_killed(true);
  if (std::ranges::none_of(out, &proto::ServicePlace::is_killed))
    return error{ec::conflict, "service " + row.spec().name()
                                 + ": no such instance is stopping; stop, "
                                   "restart or regenerate it first"};
  return out;
}

// -- steps --------------------------------------------------------------------

std::optional<service_step>
service_planner::next(const row_list& rows,
                      const std::set<std::string>& dropped,
                      const std::set<std::string>& busy, time_point now) {
  load_.clear();
  booked_.clear();
  std::map<uint64_t, life> lives;
  for (auto& row : rows)
    for (auto& place : row.places()) {
      lives.insert(lives_.extract(place.epoch()));
      if (!place.node().empty())
        ++load_[place.node()];
      if (!is_over(place))
        booked_[place.node()][row.number()]
          += size_of(spec_at(row, place.revision()));
    }
  lives_ = std::move(lives);
  for (auto& row : rows) {
    auto& name = row.spec().name();
    if (busy.contains(name))
      continue;
    if (auto step = next_of(row, dropped.contains(name), now))
      return step;
  }
  return std::nullopt;
}

std::optional<service_step>
service_planner::next_of(const proto::ServiceRow& row, bool is_dropped,
                         time_point now) {
  using kind = service_step::kind_type;
  look x{row, now};
  service_step step{kind::place, x.name(), row.changed()};
  for (auto& place : x.places) {
    follow_adoption(x, place);
    merge_report(x, place);
    follow_native(x, place);
    if (is_staying(place) && awaits_adoption(x, place)) {
      place.set_status(proto::SERVICE_STARTING);
      place.set_why("node " + place.node()
                    + " is away, and may return with it");
    }
    remember(x, place);
  }
  prove(x);
  step.why = deploy_failure(x);
  if (!step.why.empty()) {
    step.kind = kind::give_up;
    return step;
  }
  recall_successors(x);
  clear_ended(x);
  settle_overlaps(x);
  replace(x);
  give(x);
  if (!is_equal(x.places, row)) {
    step.places = std::move(x.places);
    step.notes = std::move(x.notes);
    return step;
  }
  if (row.removed() && x.places.empty()) {
    step.kind
      = has_journal(row.spec()) && !is_dropped ? kind::drop : kind::erase;
    step.number = row.number();
    step.shard = row.shard();
    return step;
  }
  if (!row.has_deploy() || proven_instances(row) < instances_of(row.spec()))
    return std::nullopt;
  step.kind = kind::finish;
  return step;
}

result<std::vector<proto::ServicePlace>>
service_planner::move(const proto::ServiceRow& row, time_point now,
                      std::optional<uint32_t> instance, bool afresh) const {
  if (instance && *instance >= instances_of(row.spec()))
    return error{ec::not_found, "service " + row.spec().name()
                                  + " has no instance "
                                  + std::to_string(*instance)};
  look x{row, now};
  auto moved = false;
  for (auto& place : x.places) {
    if (instance.value_or(place.instance()) != place.instance()
        || (is_scaled_away(row, place) && !afresh))
      continue;
    auto had_data = place.has_data();
    if (had_data && !afresh)
      return error{ec::conflict,
                   "service " + x.name() + ": instance "
                     + std::to_string(place.instance()) + " has data on node "
                     + x.data_node(place.instance()) + "; "
                     + describe_fresh_start(row, place.instance())};
    x.from.erase(place.instance());
    place.clear_has_data();
    auto other
      = std::ranges::any_of(candidates(x, place.instance(), row.spec()),
                            [&](auto& y) { return y.node != place.node(); });
    // If its data is lost, it may start afresh on the same node.
    if (!(other && !place.node().empty())
        && !(had_data && place.status() != proto::SERVICE_READY)) {
      place.set_has_data(had_data);
      continue;
    }
    place.set_leaves_data(afresh && !place.node().empty());
    place.set_revision(0);
    moved = true;
  }
  if (!moved)
    return error{ec::conflict,
                 "service " + row.spec().name() + ": no other node can run it"};
  return std::move(x.places);
}

// -- what nodes say -----------------------------------------------------------

void service_planner::merge_report(look& x, proto::ServicePlace& place) {
  auto* said = hosts.report(place, x.name());
  if (!said || is_over(place))
    return;
  if (said->has_has_data())
    place.set_has_data(said->has_data() && !place.leaves_data()
                       && !x.row.spec().data_is_cache() && !x.row.removed());
  auto leaves = place.status() == proto::SERVICE_LEAVING;
  switch (said->status()) {
    case proto::SERVICE_STARTING:
    case proto::SERVICE_READY:
    case proto::SERVICE_UNHEALTHY:
      if (said->is_stopping()) // It hangs, and ends only with its node.
        place.set_is_stopping(true);
      if (leaves)
        return;
      break;
    case proto::SERVICE_LEAVING:
      place.set_is_stopping(said->is_stopping());
      place.set_why(look::shortened(said->why()));
      place.set_warning(look::shortened(said->warning()));
      return;
    case proto::SERVICE_STOPPED:
    case proto::SERVICE_FAILED:
      break;
    default: // It has nothing to report yet.
      return;
  }
  place.set_status(leaves ? proto::SERVICE_STOPPED : said->status());
  place.set_address(
    std::string{utf8_prefix(said->address(), max_service_address_bytes)});
  place.set_why(look::shortened(said->why()));
  place.set_warning(look::shortened(said->warning()));
  if (place.status() == proto::SERVICE_READY)
    merge_reach(x, place);
}

void service_planner::merge_reach(const look& x,
                                  proto::ServicePlace& place) const {
  auto said = reach.judge({place.node(), place.incarnation()}, x.now);
  if (said.is_unanimous)
    place.set_status(proto::SERVICE_UNHEALTHY);
  auto where = "node " + place.node() + " takes requests at " + place.address();
  if (hosts.is_for_own_machine(place.node()))
    place.set_why(look::shortened(where
                                  + ", which only its own machine can reach: "
                                    "set worker.service_listen there"));
  else if (!said.gateway.empty())
    place.set_why(look::shortened(where + ", which gateway " + said.gateway
                                  + " cannot reach"));
}

void service_planner::remember(const look& x,
                               const proto::ServicePlace& place) {
  auto& seen = lives_[place.epoch()];
  if (place.status() != proto::SERVICE_READY)
    seen.ready_since.reset();
  else if (!seen.ready_since)
    seen.ready_since = x.now;
  if (!seen.first_ready)
    seen.first_ready = seen.ready_since;
  // An instance that was asked to stop, or whose node stops, has not failed.
  auto in_order
    = place.status() == proto::SERVICE_STOPPED
      && (x.was(place, proto::SERVICE_LEAVING) || place.why().empty());
  if (!is_over(place) || in_order || std::exchange(seen.failed, true))
    return;
  auto& known = records_[{x.row.number(), place.instance()}];
  auto began_well
    = seen.first_ready && x.now >= *seen.first_ready + retry_.settled;
  auto is_first = began_well || known.revision != place.revision();
  known.failures = is_first ? 1 : known.failures + 1;
  known.revision = place.revision();
  known.where = place.node();
  auto doublings = std::min(known.failures - 1, 16u);
  known.due
    = x.now
      + std::min(retry_.backoff_min * (1 << doublings), retry_.backoff_max);
}

bool service_planner::has_been_ready(const look& x,
                                     const proto::ServicePlace& place,
                                     std::chrono::milliseconds span) const {
  auto seen = lives_.find(place.epoch());
  return seen != lives_.end() && seen->second.ready_since
         && x.now >= *seen->second.ready_since + span;
}

const service_planner::record*
service_planner::pause_of(const look& x, uint32_t instance,
                          uint64_t revision) const {
  auto known = records_.find({x.row.number(), instance});
  return known != records_.end() && x.now < known->second.due
             && known->second.revision == revision
           ? &known->second
           : nullptr;
}

// -- what ends ----------------------------------------------------------------

bool service_planner::has_ended(const look& x,
                                const proto::ServicePlace& place) const {
  if (place.node().empty())
    return !x.is_wanted(place.instance()) && !place.has_data();
  // It is the only record of the data until its successor has ended.
  if (auto* next = x.twin_of(place); place.has_data() && next
                                     && next->leaves_data()
                                     && next->epoch() > place.epoch())
    return false;
  // The failure must be in the row first: that counts it, and makes its event.
  if (place.status() == proto::SERVICE_FAILED
      && !x.was(place, proto::SERVICE_FAILED))
    return false;
  if (awaits_adoption(x, place))
    return false;
  auto stands = hosts.look(place.node(), place.incarnation(), x.now);
  if (stands != standing::here)
    return is_over(place) || stands == standing::gone
           || !(x.row.spec().exclusive()
                || spec_at(x.row, place.revision()).exclusive())
           || hosts.lease_is_over(place.node(), x.now);
  if (place.status() == proto::SERVICE_FAILED)
    return !x.must_run(place.instance()) || x.twin_of(place)
           || place.leaves_data() || has_untried_node(x)
           || !pause_of(x, place.instance(), x.revision_to_give());
  return place.status() == proto::SERVICE_STOPPED
         || ((place.status() == proto::SERVICE_LEAVING
              || hosts.is_stopping(place.node()))
             && hosts.lacks(place, x.name(), x.row.changed()));
}

service_origin::bond
service_planner::bond_after(const look& x,
                            const proto::ServicePlace& ended) const {
  using bond = service_origin::bond;
  if (ended.revision() == 0)
    return bond::leaves;
  // A process may have files there, so it gets a second chance.
  auto known = records_.find({x.row.number(), ended.instance()});
  if (x.row.spec().form() == proto::PROCESS_SERVICE
      && (!is_over(ended) || known == records_.end()
          || known->second.failures < 2))
    return bond::returns;
  // After a deploy that failed, the revision was at fault and not the node.
  return x.was(ended, proto::SERVICE_LEAVING) || x.row.stopped()
             || ended.revision() != x.revision_to_give()
           ? bond::returns
           : bond::avoids;
}

void service_planner::clear_ended(look& x) {
  for (size_t i = 0; i < x.places.size();) {
    if (!has_ended(x, x.places[i])) {
      ++i;
      continue;
    }
    auto place = std::move(x.places[i]);
    x.places.erase(x.places.begin() + static_cast<std::ptrdiff_t>(i));
    if (place.node().empty())
      continue;
    x.from[place.instance()]
      = {place.node(), bond_after(x, place), place.has_data()};
    if (is_staying(place))
      x.notes.push_back("service " + x.name() + ": instance "
                        + std::to_string(place.instance()) + " was on node "
                        + place.node() + ", which has ended or is silent");
    // If a successor fails, the regeneration is over and the old one stays.
    for (auto& old : x.places)
      if (place.status() == proto::SERVICE_FAILED
          && old.instance() == place.instance() && old.epoch() < place.epoch())
        old.clear_renewal();
  }
}

} // namespace coppice
