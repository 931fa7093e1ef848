// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/flow_scheduler.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "planning/task_ends.hpp"
#include "runtime/os/log.hpp"
#include "storage/query/approvals.hpp"

#include <caf/actor_cast.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

/// Pause before a failed read is retried.
constexpr auto reread_pause = std::chrono::seconds{5};

/// Pause before a refused proposal is retried.
constexpr auto refusal_pause = std::chrono::milliseconds{200};

constexpr auto clock_interval = std::chrono::seconds{1};

constexpr auto other_shard_timeout = std::chrono::seconds{10};

run_news runs_in(const proto::FinishCommand& ends) {
  run_news out;
  for (auto& x : ends.items())
    out.items.emplace_back(from_ref(x.id()), 0);
  return out;
}

} // namespace

void flow_scheduler_state::init(std::string shard,
                                std::shared_ptr<const tables> db,
                                state_replicator_actor log,
                                local_job_scheduler_actor job_scheduler,
                                local_task_tracker_actor task_tracker,
                                api_actor directory, const run_limits& limits) {
  planner = run_planner{limits};
  group = std::move(shard);
  store = std::move(db);
  replicator = std::move(log);
  scheduler = std::move(job_scheduler);
  tracker = std::move(task_tracker);
  front = std::move(directory);
  // Its answer starts the work: it reports every change after that.
  self->send(replicator, caf::actor_cast<run_listener>(self));
  schedule_tick(self, clock_interval);
}

// -- handlers -----------------------------------------------------------------

void flow_scheduler_state::on_news(const run_news& xs) {
  if (!std::exchange(begun, true)) {
    auto read = store->read(
      [this](const table_view& view, uint64_t) { planner.begin(view); });
    if (!read) {
      log::error("{} cannot read its runs of flows: {}", group,
                 to_string(read.error()));
      begun = false;
      self->delayed_send(self, reread_pause, xs);
      return;
    }
    if (planner.size() > 0)
      log::info("{} continues {} runs of flows", group, planner.size());
  }
  for (auto& [run, job] : xs.items)
    planner.changed(run, job);
  for (auto& x : xs.pieces)
    planner.changed(x);
  schedule_review();
}

void flow_scheduler_state::schedule_review() {
  if (begun && planner.has_more() && !std::exchange(review_scheduled, true))
    self->send(self, atom::review::value);
}

void flow_scheduler_state::on_review() {
  review_scheduled = false;
  run_plan plan;
  auto read = store->read(
    [&](const table_view& view, uint64_t) { plan = planner.next(view); });
  if (!read)
    log::error("{} cannot read {} and tries again: {}", group,
               plan.unreadable ? "run " + to_string(*plan.unreadable)
                               : "its runs of flows",
               to_string(read.error()));
  if (plan.unreadable) {
    run_news again;
    again.items.emplace_back(*plan.unreadable, 0);
    self->delayed_send(self, reread_pause, std::move(again));
  }
  if (plan.more)
    schedule_review();
  propose(std::move(plan.turns), plan.turns_size);
  for (auto& x : plan.pieces)
    if (x.unkeyed.empty())
      continue_with(std::move(x), std::nullopt);
    else
      ungathered.emplace_back(std::move(x));
  gather();
  end(plan);
  propose(std::move(plan.queued));
  cancel(std::move(plan.replaced), proto::OVERLAPPED);
  cancel(std::move(plan.late), proto::TOO_LATE);
  cancel_elsewhere(plan.replaced_elsewhere);
  for (auto& query : plan.queries)
    ask(std::move(query));
  // Runs that became late without a leader must end before nodes get them.
  if (!plan.more && !std::exchange(clocks_checked, true))
    check_clocks();
}

void flow_scheduler_state::on_tick() {
  schedule_tick(self, clock_interval);
  check_clocks();
  announce_ends();
}

// Neither request has a deadline: both go to this process. The next tick
// repeats what fails, and the keys of the events drop repetitions.

void flow_scheduler_state::announce_ends() {
  if (is_announcing || !front)
    return;
  auto found = store->read(
    [](const table_view& view, uint64_t) { return find_unannounced(view); });
  if (!found)
    log::error("{} cannot read which tasks have ended: {}", group,
               to_string(found.error()));
  if (!found || found.value().done.items().empty())
    return;
  is_announcing = true;
  proto::Request request;
  *request.mutable_ended() = std::move(found.value().ends);
  self->request(front, caf::infinite, std::move(request))
    .then(
      [this, done = std::move(found.value().done)](const proto::Reply& x) {
        is_announcing = !x.has_error();
        if (is_announcing)
          on_announced(done);
      },
      [this](const caf::error&) { is_announcing = false; });
}

void flow_scheduler_state::on_announced(proto::AnnouncedCommand done) {
  proto::Command command;
  *command.mutable_announced() = std::move(done);
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [this](const proto::Outcome& x) {
        is_announcing = false;
        if (!x.has_error())
          announce_ends();
      },
      [this](const caf::error&) { is_announcing = false; });
}

void flow_scheduler_state::check_clocks() {
  if (planner.size() == 0)
    return;
  group_time now{store->clock().at(self->clock().now()), wall_clock_ms()};
  auto late = store->read([&](const table_view& view, uint64_t) {
    cancel(find_overdue_approvals(view, now.state_ms), proto::NOT_APPROVED);
    return planner.overdue(view, now);
  });
  if (!late)
    log::error("{} cannot check the timeouts of its runs: {}", group,
               to_string(late.error()));
  else
    cancel(std::move(late.value()), proto::TOTAL_TIMEOUT);
  schedule_review();
}

// -- proposals ----------------------------------------------------------------

void flow_scheduler_state::propose(std::vector<job_turn> turns,
                                   batch_size size) {
  if (turns.empty())
    return;
  auto later = std::stable_partition(turns.begin(), turns.end(),
                                     [](auto& x) { return !x.awaits_outputs; });
  std::move(later, turns.end(), std::back_inserter(ungathered));
  turns.erase(later, turns.end());
  if (turns.empty())
    return settled({}, size, {});
  auto asked = std::make_shared<std::vector<job_turn>>(turns);
  self->request(scheduler, caf::infinite, job_turns{std::move(turns)})
    .then([this, asked,
           size](const proto::Reply& reply) { settled(*asked, size, reply); },
          [this, asked, size](const caf::error& why) {
            settled(*asked, size, refusal(to_error(unknown_outcome(why))));
          });
}

void flow_scheduler_state::settled(const std::vector<job_turn>& turns,
                                   batch_size size, const proto::Reply& reply) {
  run_news refused{planner.turns_answered(turns, size, reply)};
  if (!refused.items.empty())
    log::debug("{} cannot begin {} jobs yet, the first in run {}", group,
               refused.items.size(), to_string(refused.items.front().first));
  look_again(std::move(refused));
  schedule_review();
}

void flow_scheduler_state::end(run_plan& plan) {
  auto size = plan.ends_size;
  if (!front || plan.ended.empty())
    return propose(std::move(plan.ends), size);
  proto::Request request;
  for (auto& x : plan.ended)
    *request.mutable_ended()->add_runs() = std::move(x);
  auto ends = std::make_shared<proto::FinishCommand>(std::move(plan.ends));
  self->request(front, caf::infinite, std::move(request))
    .then(
      [this, ends, size](const proto::Reply& x) {
        if (!x.has_error())
          propose(std::move(*ends), size);
        else
          ends_settled(size, runs_in(*ends));
      },
      [this, ends, size](const caf::error&) {
        ends_settled(size, runs_in(*ends));
      });
}

void flow_scheduler_state::propose(proto::FinishCommand ends, batch_size size) {
  if (ends.items_size() == 0)
    return;
  auto asked = std::make_shared<run_news>(runs_in(ends));
  proto::Command command;
  *command.mutable_finish() = std::move(ends);
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [this, asked, size](const proto::Outcome& outcome) {
        self->send(tracker, atom::review::value);
        // Tasks may have waited for these runs.
        if (outcome.ready_size() > 0)
          self->send(scheduler, ready_after(outcome));
        ends_settled(size,
                     outcome.has_error() ? std::move(*asked) : run_news{});
      },
      [this, asked, size](const caf::error&) {
        ends_settled(size, std::move(*asked));
      });
}

void flow_scheduler_state::propose(proto::QueueCommand waits) {
  if (waits.items_size() == 0)
    return;
  proto::Command command;
  *command.mutable_queue() = std::move(waits);
  // If this is refused, the planner repeats it after the next tick.
  self->request(replicator, caf::infinite, std::move(command))
    .then([](const proto::Outcome&) {}, [](const caf::error&) {});
}

void flow_scheduler_state::cancel(std::vector<task_id> ids, proto::Reason why) {
  if (!ids.empty())
    self->send(tracker, overdue_tasks{std::move(ids), why});
}

void flow_scheduler_state::cancel_elsewhere(const std::vector<task_id>& ids) {
  if (ids.empty())
    return;
  proto::Request request;
  for (const auto& id : ids)
    request.mutable_cancel()->add_ids(to_string(id));
  // If this is refused, the planner repeats it after the next tick.
  self->request(front, other_shard_timeout, std::move(request))
    .then([](const proto::Reply&) {}, [](const caf::error&) {});
}

void flow_scheduler_state::ask(foreign_runs::query x) {
  auto on_reply = [this, product = x.product](const proto::Reply& reply) {
    auto read = store->read([&](const table_view& view, uint64_t) {
      planner.query_answered(view, product, reply);
    });
    if (!read)
      log::error("{} cannot count the runs of other shards: {}", group,
                 to_string(read.error()));
    schedule_review();
  };
  if (!front)
    return on_reply({});
  self->request(front, other_shard_timeout, std::move(x.request))
    .then(on_reply, [on_reply](const caf::error& why) {
      on_reply(refusal(to_error(lost_read(why))));
    });
}

void flow_scheduler_state::ends_settled(batch_size size, run_news refused) {
  planner.ends_answered(size);
  look_again(std::move(refused));
  schedule_review();
}

void flow_scheduler_state::look_again(run_news xs) {
  if (!xs.items.empty())
    self->delayed_send(self, refusal_pause, std::move(xs));
}

// -- flow_scheduler -----------------------------------------------------------

flow_scheduler_impl::behavior_type
flow_scheduler(observed_pointer<flow_scheduler_impl, flow_scheduler_state> self,
               std::string group, std::shared_ptr<const tables> store,
               state_replicator_actor replicator,
               local_job_scheduler_actor scheduler,
               local_task_tracker_actor tracker, api_actor front,
               run_limits limits) {
  auto& state = self->state;
  state.init(std::move(group), std::move(store), std::move(replicator),
             std::move(scheduler), std::move(tracker), std::move(front),
             limits);
  return {
    [self](const run_news& xs) { self->state.on_news(xs); },
    [self](inputs_gathered& x) { self->state.on_gathered(x); },
    [self](atom::review) { self->state.on_review(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
