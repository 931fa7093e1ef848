// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/regeneration_agent.hpp"

#include "actors/ticks.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Returns how long the slowest of *x* and its parts takes to answer.
double slowest_ms(const proto::TreePart& x, double patience_ms) {
  auto out = x.state() == proto::TreePart::SILENT
               ? patience_ms
               : static_cast<double>(x.answer_us()) / 1'000;
  for (auto& part : x.parts())
    if (part.work().empty()) // Users' code may take its time.
      out = std::max(out, slowest_ms(part, patience_ms));
  return out;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void regeneration_agent_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows) {
    if (row.start != options.start || !here.follow(row.regeneration))
      continue;
    phase_began = self->clock().now();
    if (auto& order = here.order)
      log::info("{}: this node is in phase {} of regeneration {}", name,
                describe(order->phase), order->number);
    else
      log::info(
        "{}: the regeneration of this node is over, and it accepts work again",
        name);
    auto listens = here.is_closing() && options.next_can_listen
                     ? options.next_can_listen()
                     : ok();
    here.why_no_address = listens ? "" : listens.error().message;
    on_tick();
  }
}

void regeneration_agent_state::on_tick() {
  if (restarting)
    return;
  if (here.is_closing() && here.order->phase == proto::RESTART)
    return restart();
  if (here.is_closing())
    hand_over();
  here.has_failing_disk = options.disk->fails(self->clock().now());
  ask_successor();
  count_slots();
  if (options.gate)
    move_gate();
  if (here.order || learns != 0u || self->clock().now() >= next_word
      || (options.damage && options.damage->has_news()))
    say();
}

void regeneration_agent_state::restart() {
  auto ready = options.damage && here.order
                 ? options.damage->prepare_restart(here.order->number)
                 : ok();
  // On such a disk no node could start. The regeneration is rolled back.
  if (!ready) {
    if (!std::exchange(has_complained, true))
      log::error("{} cannot restart this node: {}", name,
                 ready.error().message);
    return;
  }
  restarting = true;
  options.restart();
}

void regeneration_agent_state::hand_over() {
  if (!options.manager) {
    here.leads = 0;
    return;
  }
  if (std::exchange(handing_over, true))
    return;
  self->request(options.manager, options.patience, atom::transfer::value)
    .then(
      [this](uint32_t left) {
        handing_over = false;
        here.leads = left;
      },
      [this](const caf::error&) { handing_over = false; });
}

void regeneration_agent_state::ask_successor() {
  auto next = options.successor;
  if (!here.is_closing()) {
    has_asked_successor = false;
    next->is_checked = false;
    next->is_possible = true;
    return;
  }
  if (!options.next_adopts || has_asked_successor)
    return;
  auto ask = [next, adopts = options.next_adopts] {
    next->is_possible = adopts();
    next->is_checked = true;
    if (!next->is_possible)
      log::warn("{}: the new Coppice binary cannot take over running commands, "
                "so the node is drained first",
                name);
  };
  has_asked_successor = run_in_own_thread(ask);
  here.lacks_processes
    = !has_asked_successor && options.slots
      && options.slots->taken(true) > options.slots->taken(false);
}

void regeneration_agent_state::count_slots() {
  auto& next = *options.successor;
  if (options.slots)
    here.taken_slots
      = options.slots->taken(!next.is_checked || !next.is_possible);
  for (auto& x : options.stuck->check(self->clock().now()))
    here.taken_slots -= std::min<uint32_t>(here.taken_slots, x.slots);
}

void regeneration_agent_state::move_gate() {
  here.has_clients = false;
  here.has_slow_requests
    = !here.is_closed
      && self->clock().now() < phase_began + options.slow_patience
      && options.has_slow_requests();
  auto closes = here.takes_services_along();
  if (!closes) {
    if (std::exchange(here.is_closed, false))
      options.gate(false);
    return;
  }
  auto now = self->clock().now();
  if (!std::exchange(here.is_closed, true))
    closed_at = now;
  auto is_quiet = options.gate(now < closed_at + options.gate_closed);
  here.has_clients = !is_quiet && now < closed_at + options.gate_patience;
}

void regeneration_agent_state::ask_parts() {
  if (!options.tree || std::exchange(asks_parts, true))
    return;
  proto::Request request;
  request.mutable_tree()->set_patience_ms(
    static_cast<uint32_t>(options.part_patience.count()));
  self->request(options.tree, options.patience, std::move(request))
    .then(
      [this](const proto::Reply& x) {
        asks_parts = false;
        latency_ms = slowest_ms(
          x.tree().root(), static_cast<double>(options.part_patience.count()));
      },
      [this](const caf::error&) { asks_parts = false; });
}

void regeneration_agent_state::say() {
  if (!options.is_registered() || std::exchange(saying, true))
    return;
  next_word = self->clock().now() + options.calm;
  // The result goes into the next report. Not while reports are more frequent.
  if (!here.order && learns == 0u)
    ask_parts();
  if (!options.manager)
    return tell();
  self->request(options.manager, options.patience, atom::vote::value)
    .then(
      [this](uint32_t x) {
        learns = x;
        tell();
      },
      [this](const caf::error&) { tell(); });
}

void regeneration_agent_state::tell() {
  proto::Request request;
  auto& x = *request.mutable_vitals();
  x.set_node(options.start.node);
  x.set_incarnation(options.start.incarnation);
  options.measure(x);
  if (auto n = options.stuck->check(self->clock().now()).size(); n > 0) {
    auto& vital = *x.add_vitals();
    vital.set_name(stuck_threads_vital);
    vital.set_value(static_cast<double>(n));
    vital.set_worn(true);
  }
  if (latency_ms) {
    // It has no limit: see docs/reference/regeneration.md.
    auto& vital = *x.add_vitals();
    vital.set_name("latency");
    vital.set_unit("ms");
    vital.set_value(*latency_ms);
  }
  // A manager that has just started keeps its votes, unless it is new.
  x.set_learns(learns.value_or(0));
  if (options.damage)
    options.damage->fill(x, self->clock().now());
  if (auto& order = here.order) {
    count_slots();
    auto waits = here.waits_for();
    x.set_regeneration(order->number);
    // While it waits for something, only the phase before this one is done.
    x.set_done(waits.empty()
                 ? order->phase
                 : static_cast<proto::RegenerationPhase>(order->phase - 1));
    if (waits.empty() && order->phase == proto::VERIFY)
      waits = options.trouble;
    x.set_waits_for(std::move(waits));
  }
  self->request(options.cluster, options.patience, std::move(request))
    .then(
      [this, about = here.order](const proto::Reply& reply) {
        saying = false;
        if (reply.has_vitals() && options.damage)
          options.damage->take(reply.vitals(), about ? about->number : 0);
        if (reply.has_vitals() && about == here.order)
          here.services = reply.vitals().services();
      },
      [this](const caf::error&) { saying = false; });
}

// -- regeneration_agent -------------------------------------------------------

regeneration_agent_actor::behavior_type regeneration_agent(
  observed_pointer<regeneration_agent_actor, regeneration_agent_state> self,
  regeneration_agent_options options) {
  self->state.here.incarnation = options.start.incarnation;
  self->state.here.is_gateway = static_cast<bool>(options.gate);
  self->state.options = std::move(options);
  if (!self->state.options.manager)
    self->state.learns = 0;
  self->send(self, atom::tick::value);
  return {
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](atom::tick) {
      auto& x = self->state;
      schedule_tick(self, x.options.tick);
      x.on_tick();
    },
  };
}

} // namespace coppice
