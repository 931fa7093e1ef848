// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/regenerator.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/health/regeneration/regeneration_targets.hpp"
#include "runtime/os/log.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <unordered_set>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of waiting requests. They come from people, not programs.
constexpr size_t max_asks = 100;

proto::Error unknown_begin() {
  proto::Error out;
  set_error(out,
            {ec::deadline_exceeded,
             "whether the regeneration started is unknown, because this "
             "manager lost the leadership; check 'coppice regenerations'"});
  return out;
}

} // namespace

// -- initialization -----------------------------------------------------------

void regenerator_state::init(regenerator_options xs,
                             std::shared_ptr<const tables> db,
                             proposer_actor to) {
  options = xs;
  store = std::move(db);
  loop.start(std::move(to), options.retry_pause);
  schedule_tick(self, options.tick);
}

int64_t regenerator_state::state_now() const {
  return store->clock().at(self->clock().now());
}

result<regenerator_state::scene> regenerator_state::read() const {
  return store->read([this](const table_view& view, uint64_t) {
    scene out{
      get_regenerations(view), get_list_rows(view), get_services(view), {}};
    for (auto& x : get_managers(view)) {
      if (x.removed())
        continue;
      auto known = said.find(x.name());
      auto learns = known != said.end() && known->second.learns() > 0;
      out.managers.push_back({x.name(), !learns});
    }
    return out;
  });
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply>
regenerator_state::on_request(const proto::Request& x) {
  if (x.has_vitals())
    return on_vitals(x.vitals());
  if (x.has_regenerate())
    return ask(x.regenerate());
  if (x.has_history()) {
    proto::Reply reply;
    *reply.mutable_history() = history.tell(x.history());
    return reply;
  }
  return refusal(ec::protocol_violation,
                 "the regenerator does not know this request");
}

proto::Reply regenerator_state::on_vitals(const proto::VitalsRequest& x) {
  history.add(x, wall_clock_ms());
  auto& known = said[x.node()];
  auto is_news = x.damage() != known.damage() || x.checked() != known.checked();
  if (x.incarnation() >= known.incarnation())
    known = x;
  if (x.regeneration() != 0 || is_news)
    loop.schedule();
  proto::Reply reply;
  auto& out = *reply.mutable_vitals();
  out.set_check(permit.check());
  out.set_no_permit(permit.refusal(x.node()));
  if (x.regeneration() != 0)
    advise(x, out);
  return reply;
}

void regenerator_state::advise(const proto::VitalsRequest& x,
                               proto::VitalsReply& out) const {
  auto now = read();
  if (!now)
    return;
  auto& [all, nodes, services, managers] = now.value();
  for (auto& row : all) {
    if (row.number() != x.regeneration() || !is_under_way(row))
      continue;
    out.set_has_permit(row.cause() == proto::DAMAGE);
    out.set_services(services_before_restart(
      row, facts_of(row, {nodes, services, managers, said, clock}),
      options.limits));
  }
}

void regenerator_state::on_tick() {
  schedule_tick(self, options.tick);
  // Each review reads all nodes and services, so not every tick causes one.
  if (under_way || !asks.empty() || self->clock().now() >= next_look)
    loop.schedule();
}

void regenerator_state::on_exit() {
  options.troubles->set_of(name, "");
  auto gone
    = refusal(ec::not_leader,
              "this manager no longer leads the cluster group; try again");
  for (auto& x : std::exchange(asks, {})) {
    if (x.proposed)
      x.leave_out(unknown_begin(), false);
    else
      x.refusal = gone.error();
    x.finish();
  }
}

void regenerator_state::on_review() {
  if (!loop.begin())
    return;
  auto now = read();
  if (!now) {
    log::error("{} cannot read its tables: {}", name, to_string(now.error()));
    loop.rest();
    return;
  }
  auto& known = now.value();
  under_way = std::any_of(known.all.begin(), known.all.end(), is_under_way);
  next_look = self->clock().now() + options.calm;
  forget_strangers(known);
  clock.update(known.all, known.nodes, self->clock().now());
  for (auto& row : known.all) {
    if (!is_under_way(row))
      continue; // Nearly all of them, and `facts_of` takes a while.
    auto step = next_step(
      row,
      facts_of(row, {known.nodes, known.services, known.managers, said, clock}),
      options.limits, state_now());
    if (!step)
      continue;
    proto::RegenerationCommand x;
    *x.mutable_step() = std::move(*step);
    return propose(std::move(x), [](const proto::Outcome&) {});
  }
  if (!asks.empty())
    return begin_asked(known);
  begin_unasked(known);
}

void regenerator_state::begin_unasked(const scene& known) {
  std::vector<const proto::VitalsRequest*> vitals;
  for (auto& x : known.nodes)
    if (auto y = said.find(x.start.node);
        y != said.end() && y->second.incarnation() == x.start.incarnation
        && x.state == node_state::healthy)
      vitals.push_back(&y->second);
  regeneration_scene all{known.all, known.nodes, known.managers, vitals};
  if (auto row = permit.review(all, options.policy, state_now()))
    return begin(std::move(*row), known, [](const proto::Outcome&) {});
  if (!options.by_itself)
    return;
  std::string held_back;
  auto worn = what_wears(all, options.policy, {state_now(), wall_clock_ms()},
                         &held_back);
  options.troubles->set_of(name, std::move(held_back));
  if (!worn.empty())
    begin(std::move(worn.front()), known, [](const proto::Outcome&) {});
}

void regenerator_state::forget_strangers(const scene& now) {
  std::unordered_set<std::string_view> names;
  for (auto& x : now.nodes)
    names.insert(x.start.node);
  std::erase_if(said, [&](auto& x) { return !names.contains(x.first); });
}

// -- asks ---------------------------------------------------------------------

caf::result<proto::Reply>
regenerator_state::ask(const proto::RegenerateRequest& x) {
  if (asks.size() >= max_asks)
    return refusal(ec::overloaded,
                   "too many regenerations are waiting; try again later");
  auto now = read();
  if (!now)
    return refusal(now.error());
  auto rows = find_targets(x.target(), now.value().nodes, now.value().services);
  if (!rows)
    return refusal(rows.error());
  for (auto& row : rows.value()) {
    row.set_cause(proto::ASKED);
    row.set_reason(x.reason());
    if (auto okay = check_regeneration(row); !okay)
      return refusal(okay.error());
    if (auto okay = check(row, now.value()); !okay)
      return refusal(okay.error());
  }
  waiting_ask y;
  y.rows.assign(rows.value().begin(), rows.value().end());
  y.answer = self->make_response_promise<proto::Reply>();
  asks.push_back(std::move(y));
  loop.schedule();
  return asks.back().answer;
}

result<> regenerator_state::check(const proto::RegenerationRow& row,
                                  const scene& now) const {
  return may_begin(row, {now.all, now.nodes, now.managers, {}}, options.policy);
}

void regenerator_state::begin_asked(const scene& now) {
  auto& x = asks.front();
  auto& row = x.rows.front();
  // Something else may have begun since the user asked.
  if (auto okay = check(row, now); !okay) {
    proto::Outcome refused;
    set_error(*refused.mutable_error(), okay.error());
    return on_asked(refused);
  }
  x.proposed = true;
  begin(row, now, [this](const proto::Outcome& outcome) { on_asked(outcome); });
}

void regenerator_state::on_asked(const proto::Outcome& outcome) {
  if (asks.empty())
    return; // This actor ends.
  auto& x = asks.front();
  auto& said_so = outcome.regeneration();
  if (outcome.has_error()) {
    x.leave_out(outcome.error(), false);
  } else if (said_so.has_error()) {
    // It is being restarted already, or just was, with its node. That is no
    // reason to stop the others.
    x.leave_out(said_so.error(), true);
  } else {
    x.proposed = false;
    x.rows.pop_front();
    *x.said.add_begun() = with_dates(said_so.row());
  }
  // If the log failed once, it would fail for the others, too.
  if (x.rows.empty() || outcome.has_error()) {
    x.finish();
    asks.pop_front();
  }
  loop.schedule();
}

void regenerator_state::waiting_ask::leave_out(const proto::Error& why,
                                               bool settled) {
  proposed = false;
  refusal = why;
  auto& x = *said.add_not_begun();
  *x.mutable_target() = std::move(rows.front());
  x.set_why(why.message());
  x.set_settled(settled);
  rows.pop_front();
}

void regenerator_state::waiting_ask::finish() {
  proto::Reply reply;
  if (said.begun().empty()) {
    *reply.mutable_error() = std::move(refusal);
    answer.deliver(std::move(reply));
    return;
  }
  proto::Error not_tried;
  not_tried.set_message("this regeneration was not attempted, because the "
                        "previous one failed; request it again");
  while (!rows.empty())
    leave_out(not_tried, false);
  *reply.mutable_regenerate() = std::move(said);
  answer.deliver(std::move(reply));
}

// -- proposals ----------------------------------------------------------------

void regenerator_state::begin(proto::RegenerationRow row, const scene& now,
                              std::function<void(const proto::Outcome&)> f) {
  if (!is_of_service(row)) {
    row.set_drain_deadline_ms(state_now() + options.drain.count());
    add_handed_services(row, now.services);
  }
  log::info("{} starts to regenerate {}: {}", name, describe_target(row),
            row.reason().empty() ? describe(row.cause()) : row.reason());
  proto::RegenerationCommand x;
  *x.mutable_begun() = std::move(row);
  propose(std::move(x), f);
}

void regenerator_state::propose(
  proto::RegenerationCommand x,
  const std::function<void(const proto::Outcome&)>& f) {
  proto::Command command;
  *command.mutable_regeneration() = std::move(x);
  auto go_on = [this, f](const proto::Outcome& outcome) {
    auto& why
      = outcome.has_error() ? outcome.error() : outcome.regeneration().error();
    if (why.code() != 0) {
      log::warn("{} could not take its next step, and tries again: {}", name,
                why.message());
      loop.rest();
    } else {
      auto& row = outcome.regeneration().row();
      log::info("{}: {} is in phase {}{}", name, describe_target(row),
                describe(row.phase()),
                row.why().empty() ? "" : " (" + row.why() + ")");
    }
    f(outcome);
  };
  loop.propose(std::move(command), go_on, [f](const caf::error&) {
    proto::Outcome outcome;
    *outcome.mutable_error() = unknown_begin();
    f(outcome);
  });
}

// -- regenerator --------------------------------------------------------------

regenerator_impl::behavior_type
regenerator(observed_pointer<regenerator_impl, regenerator_state> self,
            regenerator_options options, std::shared_ptr<const tables> store,
            proposer_actor proposer) {
  self->state.init(options, std::move(store), std::move(proposer));

  return {
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](atom::review) { self->state.on_review(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
