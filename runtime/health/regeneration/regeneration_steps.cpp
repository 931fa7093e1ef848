// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_steps.hpp"

#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

namespace {

using vital_list = google::protobuf::RepeatedPtrField<proto::Vital>;

using step = std::optional<proto::RegenerationStep>;

/// Share of its former value that a vital must be below to count as cured.
constexpr double cured_share = 0.95;

/// A regeneration, and all that decides its next step.
struct look {
  const proto::RegenerationRow& row;
  const regeneration_facts& facts;
  const regeneration_limits& limits;

  bool lasts(std::chrono::milliseconds limit) const {
    return facts.time.in_phase >= limit;
  }

  proto::RegenerationStep go(proto::RegenerationPhase to) const {
    proto::RegenerationStep x;
    x.set_number(row.number());
    x.set_from(row.phase());
    x.set_to(to);
    return x;
  }

  proto::RegenerationStep go(proto::RegenerationPhase to,
                             std::string why) const {
    auto x = go(to);
    x.set_why(std::move(why));
    return x;
  }

  proto::RegenerationStep end(proto::RegenerationEnd outcome,
                              std::string why) const {
    auto x = go(row.phase(), std::move(why));
    x.set_outcome(outcome);
    return x;
  }

  proto::RegenerationStep readmit(std::string why = "") const {
    auto x = go(proto::READMIT, std::move(why));
    x.set_outcome(proto::REGENERATED);
    return x;
  }

  proto::RegenerationPhase next_phase() const {
    return static_cast<proto::RegenerationPhase>(row.phase() + 1);
  }

  /// Returns the last report of the current start of the node, or null.
  const proto::VitalsRequest* said() const {
    return facts.said && facts.node
               && facts.said->incarnation() == facts.node->start.incarnation
             ? facts.said
             : nullptr;
  }

  /// Returns whether the node knows of this regeneration.
  bool knows() const {
    auto* x = said();
    return x && x->regeneration() == row.number();
  }

  /// Returns whether the node has done its part of the phase.
  bool is_done() const {
    return knows() && said()->done() >= row.phase();
  }

  proto::VitalsReply::Services services() const {
    if (facts.services_here == 0 || row.phase() >= proto::RESTART)
      return proto::VitalsReply::NONE;
    auto can_move = row.phase() != proto::CAPTURE && facts.others_serve
                    && (!lasts(limits.move) || facts.overlaps);
    return can_move ? proto::VitalsReply::MOVE : proto::VitalsReply::STOP;
  }

  /// Returns whether services must leave first.
  bool awaits_services() const {
    return row.phase() == proto::CAPTURE
             ? services() != proto::VitalsReply::NONE
             : row.phase() == proto::DRAIN
                 && services() == proto::VitalsReply::MOVE;
  }

  std::string waits_for() const {
    auto* x = said();
    std::string what = x ? x->waits_for() : "";
    if (awaits_services())
      what += (what.empty() ? "" : " and ")
              + std::to_string(facts.services_here) + " services";
    return what.empty() ? "" : ": still waiting for " + what;
  }
};

// -- nodes --------------------------------------------------------------------

/// Enters the next phase if the other managers have a quorum: one of them may
/// have gone down since the regeneration began.
step go_on(const look& x, std::string why = "") {
  if (x.row.phase() != proto::QUIESCE && !x.facts.quorum_without_it)
    return x.end(proto::ROLLED_BACK,
                 "another manager is down, and without this one there would be "
                 "no quorum");
  return x.go(x.next_phase(), std::move(why));
}

/// Handles a node that is down or was stopped.
step without_node(const look& x) {
  if (x.facts.node->state == node_state::left)
    return x.end(x.row.phase() < proto::RESTART ? proto::ROLLED_BACK
                                                : proto::LOST,
                 "the node was stopped");
  // Until then this only waits for the keeper to restart the node.
  if (x.facts.time.down >= x.limits.restart)
    return x.end(proto::LOST, "the node is down");
  return std::nullopt;
}

/// Keeps the old process until another node has loaded its native services.
step await_handover(const look& x, int64_t now_ms) {
  if (!x.facts.unloadable.empty())
    return x.end(proto::ROLLED_BACK,
                 "no other node can load service " + x.facts.unloadable);
  if (now_ms >= x.row.drain_deadline_ms() && x.lasts(x.limits.restore))
    return x.end(proto::ROLLED_BACK, "no other node has loaded service "
                                       + x.facts.unloaded + " in time");
  return std::nullopt;
}

/// Handles the phases in which the old process still runs.
step before_restart(const look& x, int64_t now_ms) {
  if (x.row.phase() == proto::DRAIN && !x.facts.unloaded.empty())
    return await_handover(x, now_ms);
  if (x.row.phase() == proto::DRAIN && x.row.cause() != proto::LIMIT
      && !x.facts.stranded.empty() && !x.facts.overlaps
      && x.lasts(x.limits.move))
    return x.end(proto::ROLLED_BACK,
                 "no successor starts for service " + x.facts.stranded);
  if (x.is_done() && !x.awaits_services())
    return go_on(x);
  switch (x.row.phase()) {
    case proto::QUIESCE:
      if (x.lasts(x.limits.quiesce))
        return x.end(proto::ROLLED_BACK,
                     x.knows()
                       ? "the node was not ready in time" + x.waits_for()
                       : "the node did not answer");
      return std::nullopt;
    case proto::DRAIN: {
      auto ends = x.row.drain_deadline_ms() + x.limits.drain_grace.count();
      if (x.row.drain_deadline_ms() != 0 && now_ms >= ends)
        return go_on(x,
                     "not everything ended or moved in time" + x.waits_for());
      return std::nullopt;
    }
    default:
      if (x.lasts(x.limits.capture))
        return x.end(proto::ROLLED_BACK,
                     "the state was not saved in time" + x.waits_for());
      return std::nullopt;
  }
}

step restart(const look& x) {
  if (!x.lasts(x.limits.restart))
    return std::nullopt;
  if (x.facts.node->state == node_state::healthy)
    return x.end(proto::ROLLED_BACK, "the node did not stop");
  return x.end(proto::LOST, "the node did not come back");
}

step restore(const look& x) {
  if (x.is_done() && !x.facts.services_begin)
    return x.go(proto::VERIFY);
  if (!x.lasts(x.limits.restore))
    return std::nullopt;
  return x.go(proto::VERIFY,
              "not everything on the node was ready again in time"
                + x.waits_for());
}

/// Waits until the manager has copied all groups, however large they are.
step verify_replicas(const look& x) {
  if (x.is_done() && !x.said()->damage().empty())
    return x.end(proto::NOT_CURED, "it still has damage");
  if (x.is_done() && x.said()->learns() == 0)
    return x.readmit(x.said()->waits_for());
  if (x.lasts(x.limits.turn))
    return x.end(proto::NOT_CURED, "it has not caught up with the others");
  return std::nullopt;
}

step verify(const look& x) {
  if (x.row.cause() == proto::DAMAGE)
    return verify_replicas(x);
  auto judge = [&]() -> std::optional<bool> {
    if (!x.is_done())
      return std::nullopt;
    auto now = x.said()->vitals();
    for (auto& y : x.said()->instances())
      now.MergeFrom(vitals_in_node(y));
    return is_cured(x.row.evidence(), now);
  };
  auto cured = judge();
  if (cured == true)
    return x.readmit(x.said()->waits_for());
  if (cured == false)
    return x.end(proto::NOT_CURED,
                 "its measurements did not improve after the restart");
  if (x.lasts(x.limits.verify))
    return x.end(proto::NOT_CURED, "the node did not report its measurements");
  return std::nullopt;
}

step next_of_node(const look& x, int64_t now_ms) {
  auto* node = x.facts.node;
  if (!node)
    return x.end(proto::LOST, "the node was forgotten");
  auto phase = x.row.phase();
  if (phase < proto::RESTORE && node->start.incarnation > x.row.incarnation()) {
    auto to = x.go(proto::RESTORE);
    to.set_successor(node->start.incarnation);
    if (phase < proto::RESTART)
      to.set_why("its process ended on its own before the planned restart");
    return to;
  }
  if (phase == proto::RESTART)
    return restart(x);
  if (node->state != node_state::healthy)
    return without_node(x);
  switch (phase) {
    case proto::QUIESCE:
    case proto::DRAIN:
    case proto::CAPTURE:
      return before_restart(x, now_ms);
    case proto::RESTORE:
      return restore(x);
    case proto::VERIFY:
      return verify(x);
    default:
      return std::nullopt;
  }
}

// -- services -----------------------------------------------------------------

/// Returns what the node last measured of the instance, in the regenerated
/// epoch or in a later one; null if nothing.
const vital_list* measured(const look& x, bool is_later) {
  if (auto* said = x.facts.said)
    for (auto& y : said->instances())
      if (y.service() == x.row.service() && y.instance() == x.row.instance()
          && (is_later ? y.epoch() > x.row.epoch() : y.epoch() == x.row.epoch())
          && !y.vitals().empty())
        return &y.vitals();
  return nullptr;
}

/// Waits while other instances are not ready, or until its successor is.
step await_turn(const look& x) {
  auto& place = *x.facts.place;
  if (place.status() == proto::SERVICE_LEAVING)
    return x.go(proto::DRAIN);
  if (place.revision() != 0 && place.renewal() == proto::NO_RENEWAL)
    return x.end(proto::ROLLED_BACK,
                 "its successor failed: " + x.facts.last_failure);
  if (auto* now = measured(x, false);
      now && is_urgent(*now) && x.row.cause() != proto::LIMIT
      && !x.facts.overlaps && x.lasts(x.limits.urgent_turn))
    return x.end(proto::ROLLED_BACK,
                 "it reached a limit while it waited for the other instances");
  if (x.lasts(x.limits.turn))
    return x.end(proto::ROLLED_BACK,
                 "the other instances were not ready in time");
  return std::nullopt;
}

step leave(const look& x) {
  auto* place = x.facts.place;
  auto gone = !place || place->epoch() != x.row.epoch() || is_over(*place);
  if (gone)
    return x.go(proto::RESTART);
  if (x.row.phase() == proto::QUIESCE)
    return await_turn(x);
  if (x.lasts(x.limits.leave + x.facts.stop_timeout))
    return x.end(proto::ROLLED_BACK, "it did not stop in time");
  return std::nullopt;
}

step come_back(const look& x) {
  auto* place = x.facts.place;
  auto begun
    = place && place->epoch() > x.row.epoch() && !place->node().empty();
  if (begun && x.row.phase() == proto::RESTART) {
    auto to = x.go(proto::RESTORE);
    to.set_successor(place->epoch());
    return to;
  }
  if (begun && place->status() == proto::SERVICE_READY)
    return x.go(proto::VERIFY);
  if (x.lasts(x.limits.restart))
    return x.end(proto::LOST, place && !place->why().empty()
                                ? place->why()
                                : "it was not ready again in time");
  return std::nullopt;
}

/// Returns whether *now* has the initial values of all evidence that has one.
bool is_complete(const vital_list& evidence, const vital_list& now) {
  return std::ranges::all_of(evidence, [&](auto& before) {
    return before.initial() == 0 || std::ranges::any_of(now, [&](auto& y) {
             return y.name() == before.name()
                    && (y.initial() != 0 || y.is_gauge());
           });
  });
}

step verify_instance(const look& x) {
  if (x.row.evidence().empty())
    return x.readmit();
  if (auto* now = measured(x, true); now && is_complete(x.row.evidence(), *now))
    return is_cured(x.row.evidence(), *now)
             ? x.readmit()
             : x.end(proto::NOT_CURED,
                     "its measurements did not improve after the restart");
  if (x.lasts(x.limits.verify))
    // This is no reason to regenerate its node as well.
    return x.readmit("its node did not report its measurements");
  return std::nullopt;
}

step next_of_service(const look& x) {
  if (x.facts.removed)
    return x.end(proto::ROLLED_BACK, "this instance is no longer wanted");
  switch (x.row.phase()) {
    case proto::QUIESCE:
    case proto::DRAIN:
    case proto::CAPTURE:
      return leave(x);
    case proto::RESTART:
    case proto::RESTORE:
      return come_back(x);
    case proto::VERIFY:
      return verify_instance(x);
    default:
      return std::nullopt;
  }
}

} // namespace

step next_step(const proto::RegenerationRow& row,
               const regeneration_facts& facts,
               const regeneration_limits& limits, int64_t now_ms) {
  if (!is_under_way(row))
    return std::nullopt;
  look x{row, facts, limits};
  return is_of_service(row) ? next_of_service(x) : next_of_node(x, now_ms);
}

proto::VitalsReply::Services
services_before_restart(const proto::RegenerationRow& row,
                        const regeneration_facts& facts,
                        const regeneration_limits& limits) {
  return look{row, facts, limits}.services();
}

vital_list vitals_in_node(const proto::VitalsRequest::Instance& x) {
  auto out = x.vitals();
  for (auto& y : out)
    y.set_name(y.name() + " of " + x.service() + '/'
               + std::to_string(x.instance()));
  return out;
}

bool is_cured(const vital_list& evidence, const vital_list& now) {
  return std::all_of(evidence.begin(), evidence.end(), [&](auto& before) {
    auto same = std::find_if(now.begin(), now.end(), [&](auto& x) {
      return x.name() == before.name();
    });
    if (same == now.end())
      return true;
    // What it has taken since it became ready is new wear.
    if (same->initial() > 0)
      return same->initial()
             < std::min(before.value(), same->limit()) * cured_share;
    return same->value() < before.value() * cured_share;
  });
}

} // namespace coppice
