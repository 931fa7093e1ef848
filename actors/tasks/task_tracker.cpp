// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/task_tracker.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "planning/tracking/node_results.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/reason_text.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace coppice {

// -- initialization -----------------------------------------------------------

result<> task_tracker_state::init(task_tracker_options xs,
                                  std::shared_ptr<const tables> db,
                                  state_replicator_actor log) {
  options = xs;
  proposed_at = self->clock().now();
  store = std::move(db);
  replicator = std::move(log);
  book = lease_book{{.lease = xs.lease,
                     .tick = xs.tick,
                     .stop_grace = xs.stop_grace,
                     .patience = xs.patience}};
  silences = silence_watch{{xs.lease, xs.patience, xs.down_after}};
  history = history_sweep{xs.history, proposed_at};
  schedule_tick(self, options.tick);
  return store->read([&](const table_view& view, uint64_t) {
    auto now = self->clock().now();
    sessions = worker_sessions{now, get_time(view).date_ms};
    for (auto& x : get_leases(view)) {
      attempt_key key{x.task, x.attempt};
      x.limits.is_patient &= !x.cancel_requested && !client_of(x.worker.node);
      book.adopt(key, x.worker, x.limits,
                 total_left(x.limits, x.first_leased_ms), now);
      unconfirmed.add(key, self->clock().now());
      if (x.gang)
        gangs.add(*x.gang, key);
      if (x.must_restart)
        orders.add_restart(key);
    }
    if (book.size() > 0)
      log::info("{} takes over {} leases from the previous leader",
                options.group, book.size());
  });
}

int64_t task_tracker_state::state_now() const {
  return store->clock().at(self->clock().now());
}

std::chrono::milliseconds
task_tracker_state::total_left(const clocks& limits,
                               int64_t first_leased_ms) const {
  return limits.total
         - std::chrono::milliseconds{state_now() - first_leased_ms};
}

void task_tracker_state::propose(proto::Command x, outcome_handler f) {
  proposed_at = self->clock().now();
  self->request(replicator, caf::infinite, std::move(x))
    .then(
      [this, f](proto::Outcome& outcome) {
        mark_ready(ready_after(outcome).items);
        f(outcome);
        schedule_wait_review();
        reconcile_gangs();
      },
      [f](caf::error& err) {
        proto::Outcome failed;
        *failed.mutable_error() = unknown_outcome(err);
        f(failed);
      });
}

// -- ends of attempts ---------------------------------------------------------

void task_tracker_state::propose_ends(proto::FinishCommand items,
                                      outcome_handler f) {
  // Shared, because CAF and std::function copy what a handler holds.
  auto ends = std::make_shared<std::vector<proposed_end>>();
  for (auto& item : *items.mutable_items()) {
    auto says = evidence_of(item);
    ends->push_back({to_attempt_key(item.id(), item.attempt()), says,
                     item.reporter(),
                     says == node_evidence::bad ? cause_of(item) : ""});
  }
  proto::Command command;
  *command.mutable_finish() = std::move(items);
  propose(std::move(command), [this, f, ends](proto::Outcome& outcome) {
    attempt_ends news;
    for (auto i = 0; i < outcome.finish().items_size(); ++i) {
      auto& end = (*ends)[static_cast<size_t>(i)];
      auto& fate = outcome.finish().items(i);
      note_end(end, fate, news);
      finished(end.key, fate);
    }
    tell_ends(std::move(news));
    f(outcome);
  });
}

void task_tracker_state::note_end(const proposed_end& x,
                                  const proto::FinishOutcome::Item& fate,
                                  attempt_ends& out) {
  if (fate.fenced() || fate.repeated())
    return;
  auto gang = gangs.find_gang(x.key);
  // A cancelled task was being stopped anyway.
  auto says
    = fate.state() == proto::CANCELLED ? node_evidence::nothing : x.says;
  if (!gang)
    return add_end({x.key, says, x.reporter, x.why}, out);
  auto ranks = store->read([&](const table_view& view, uint64_t) {
    return results_of_gang(view, {*gang, x.key.attempt}, fate.deciding_end());
  });
  auto why = cause_of(fate.deciding_end());
  if (ranks)
    for (auto& rank : ranks.value())
      add_end({{rank.task, x.key.attempt}, rank.says, rank.node, why}, out);
}

void task_tracker_state::add_end(const proposed_end& x, attempt_ends& out) {
  auto* held = book.find(x.key);
  attempt_end end{x.reporter.empty() && held ? held->worker.node : x.reporter,
                  x.key.task, x.says};
  if (end.says == node_evidence::bad) {
    auto row = store->read([&](const table_view& view, uint64_t) {
      return get_attempt(view, x.key.task, x.key.attempt);
    });
    if (!row || !row.value())
      return;
    end.ran_for = std::chrono::milliseconds{row.value()->ended_ms()
                                            - row.value()->leased_ms()};
    end.why = x.why;
  }
  out.items.push_back(std::move(end));
}

void task_tracker_state::tell_ends(attempt_ends xs) {
  if (!xs.items.empty() && scheduler)
    self->send(scheduler, std::move(xs));
}

void task_tracker_state::finished(const attempt_key& key,
                                  const proto::FinishOutcome::Item& fate) {
  if (fate.fenced()) {
    // If the book has it, it is the current attempt, but on another node.
    log::debug("{} rejects the end of {}: it is not the current attempt",
               options.group, to_string(key));
    return;
  }
  // Repeated or not, the attempt has ended.
  book.erase(key);
  gangs.on_change(key);
  if (fate.state() == proto::WAITING)
    waits(key.task, fate.due_ms());
}

void task_tracker_state::waits(const task_id& id, int64_t due_ms) {
  if (due_ms != 0)
    return;
  // Without a pause it is queued already, and no wake command will announce it.
  auto row = store->read(
    [&](const table_view& view, uint64_t) { return get_task(view, id); });
  if (row && row.value())
    mark_ready({{id.product, row.value()->task_class()}});
}

void task_tracker_state::give_up(const std::vector<verdict>& xs,
                                 const proto::Hello& successor) {
  if (xs.empty())
    return;
  proto::FinishCommand ended;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& [key, why] : xs)
      if (auto* held = book.find(key)) {
        auto earlier
          = attempts_before(view, key.task, key.attempt, max_fleet_losses);
        auto& item = *ended.add_items() = judgement(key, *held, why, earlier);
        item.set_is_spared(cluster.is_in_fleet(held->worker.node)
                           && is_spared_on_fleet(why, earlier));
        blame_crash(successor, held->worker.incarnation, item);
        if (auto head = get_checkpoint(view, key.task))
          add_checkpoint(*head, item);
        if (auto row = get_task(view, key.task))
          item.set_held_ms(
            held_until(*row, sessions.last_sign_of(held->worker)));
      }
  });
  if (!read)
    log::error("{} cannot read the attempts that it must give up: {}",
               options.group, to_string(read.error()));
  judge(std::move(ended));
}

void task_tracker_state::judge(proto::FinishCommand items) {
  std::vector<proto::FinishCommand> batches;
  batch_room room{options.batch};
  for (auto& x : *items.mutable_items()) {
    if (room.begins_batch(x.ByteSizeLong()))
      batches.emplace_back();
    *batches.back().add_items() = std::move(x);
  }
  for (auto& x : batches)
    propose_verdicts(x);
}

void task_tracker_state::propose_verdicts(const proto::FinishCommand& items) {
  // Only a durable loss may make a node drop its work. It may have returned
  // by then, and would not report the attempt again.
  std::vector<std::pair<worker_key, attempt_key>> losers;
  for (auto& x : items.items())
    if (auto key = to_attempt_key(x.id(), x.attempt());
        x.reason() == proto::LEASE_EXPIRED && book.find(key))
      losers.emplace_back(book.find(key)->worker, key);
  propose_ends(items, [this, items, losers](proto::Outcome& outcome) {
    if (!outcome.has_error()) {
      for (auto& [worker, key] : losers)
        stop_attempt(worker, key, proto::LEASE_EXPIRED);
      return;
    }
    if (code_of(outcome.error()) == ec::overloaded)
      return refused_verdicts.push_back(items);
    // Their leases are still in the table: the next hello, or the next leader,
    // judges them again.
    log::warn("{} could not end {} attempts: {}", options.group,
              items.items_size(), outcome.error().message());
  });
}

// -- leases -------------------------------------------------------------------

void task_tracker_state::on_granted(granted_leases& xs) {
  for (auto& x : xs.items) {
    attempt_key key{x.task, x.attempt};
    worker_key who{x.node, x.incarnation};
    x.limits.is_patient &= !client_of(x.node);
    book.grant(key, who, x.limits, total_left(x.limits, x.first_leased_ms),
               self->clock().now());
    unconfirmed.add(key, self->clock().now());
    if (x.gang)
      gangs.add(*x.gang, key);
    if (self->clock().now() < changes.recent_until)
      follow_change(key, self->clock().now() < changes.excludes_until);
  }
}

void task_tracker_state::on_undelivered(const undelivered_leases& xs) {
  proto::FinishCommand lost;
  for (auto& [task, attempt] : xs.items)
    *lost.add_items() = never_started({task, attempt});
  judge(std::move(lost));
}

void task_tracker_state::on_lead(const lead_change& x) {
  lead = x;
  if (!lead.ready)
    refuse_waits();
}

void task_tracker_state::on_facts(const cluster_facts& x) {
  cluster.shards = x.shards;
  cluster.caps = x.limits;
  history.set_products(x.limits, self->clock().now());
  options.awaits_facts = false;
}

void task_tracker_state::on_nodes(const node_news& x) {
  cluster.update(*x.rows, x.time);
  std::vector<verdict> lost;
  std::set<std::string> written_off;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& row : *x.rows) {
      if (row.hold || row.state == node_state::forgotten)
        written_off.insert(row.start.node);
      book.restarting(row.start.node, is_restarting(row), self->clock().now());
      if (!proves_end(row))
        continue;
      // Its next start says who pays for the crash, or else the leases expire.
      if (decode_card(row.card).has_user_code())
        continue;
      for (auto& key : book.held_by(row.start))
        if (!is_exclusive(view, key.task) && !may_be_adopted(view, key.task))
          lost.push_back({key, proto::NODE_GONE});
    }
  });
  if (!read)
    log::error("{} cannot read the attempts that it must give up: {}",
               options.group, to_string(read.error()));
  if (!lost.empty())
    log::warn("{} gives up {} attempts: their nodes are gone", options.group,
              lost.size());
  give_up(lost);
  stop_waiting_for(written_off);
}

void task_tracker_state::on_tick() {
  schedule_tick(self, options.tick);
  for (auto& x : std::exchange(refused_verdicts, {}))
    propose_verdicts(x);
  expire(book.tick(self->clock().now()));
  send_orders();
  answer_changes(self->clock().now());
  review_silences();
  reconcile_gangs();
  give_up_unconfirmed();
  wake();
  // For the ends that nobody announces, such as those of skipped jobs.
  schedule_wait_review();
  sweep();
  if (lead.ready && book.size() > 0 && options.date_interval.count() > 0
      && self->clock().now() - proposed_at >= options.date_interval)
    propose({}, [](proto::Outcome&) { /* The next one follows. */ });
}

movable_answer task_tracker_state::on_movable(const movable_question& x) {
  auto found = store->read([&](const table_view& view, uint64_t) {
    return moves.find(view, book, x.classes, state_now());
  });
  if (found)
    return {std::move(found.value())};
  log::error("{} cannot read its preemptible attempts: {}", options.group,
             to_string(found.error()));
  return {};
}

void task_tracker_state::on_move(const move_order& x) {
  for (auto& key : x.items)
    if (auto* held = lead.ready ? book.find(key) : nullptr) {
      moves.told(key, state_now());
      stop_attempt(held->worker, key, proto::PREEMPTED);
    }
}

void task_tracker_state::expire(const std::vector<lease_book::expiry>& xs) {
  std::vector<verdict> ended;
  std::map<std::pair<std::string, proto::Reason>, size_t> counts;
  for (auto& x : xs) {
    if (!x.final) {
      stop_attempt(x.worker, x.key, x.reason);
      continue;
    }
    ended.push_back({x.key, x.reason});
    ++counts[{x.worker.node, x.reason}];
    // A silent node is told when its loss is durable.
    if (x.reason != proto::LEASE_EXPIRED)
      stop_attempt(x.worker, x.key, proto::LEASE_EXPIRED);
  }
  for (auto& [what, n] : counts)
    log::warn("{} gives up {} attempts on node {}: {}", options.group, n,
              what.first, describe(what.second));
  give_up(ended);
}

void task_tracker_state::give_up_unconfirmed() {
  proto::FinishCommand lost;
  for (auto& key :
       unconfirmed.take_lost(book, self->clock().now(), options.lease)) {
    stop_attempt(book.find(key)->worker, key, proto::LEASE_EXPIRED);
    book.end(key);
    *lost.add_items() = never_started(key);
  }
  judge(std::move(lost));
}

void task_tracker_state::mark_ready(const std::vector<ready_queue>& xs) {
  if (!xs.empty() && scheduler)
    self->send(scheduler, ready_queues{xs});
}

// -- task_tracker -------------------------------------------------------------

task_tracker_impl::behavior_type
task_tracker(observed_pointer<task_tracker_impl, task_tracker_state> self,
             task_tracker_options options, std::shared_ptr<const tables> store,
             state_replicator_actor replicator) {
  auto started
    = self->state.init(options, std::move(store), std::move(replicator));
  if (!started) {
    log::error("{} cannot start: {}", self->state.options.group,
               to_string(started.error()));
    self->quit(caf::make_error(caf::sec::runtime_error));
    return task_tracker_impl::behavior_type::make_empty_behavior();
  }
  self->set_down_handler([self](caf::down_msg& x) { self->state.on_down(x); });
  self->tell = [self] { return inspect_state(self->state); };
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](proto::Report& x) { return self->state.on_report(x); },
    [self](proto::SaveCheckpoint& x) { return self->state.on_save(x); },
    [self](const proto::LoadCheckpoint& x) { return self->state.on_load(x); },
    [self](granted_leases& xs) { self->state.on_granted(xs); },
    [self](const undelivered_leases& xs) { self->state.on_undelivered(xs); },
    [self](const overdue_tasks& xs) { self->state.on_overdue(xs); },
    [self](const lead_change& x) { self->state.on_lead(x); },
    [self](const cluster_facts& x) { self->state.on_facts(x); },
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](local_job_scheduler_actor& x) {
      self->state.scheduler = std::move(x);
    },
    [self](proto::Hello& x, worker_actor& from) {
      return self->state.on_hello(x, from);
    },
    [self](const movable_question& x) { return self->state.on_movable(x); },
    [self](const move_order& x) { self->state.on_move(x); },
    [self](atom::tick) { self->state.on_tick(); },
    [self](atom::review) { self->state.review_waits(); },
    [self](atom::overdue, uint64_t number) { self->state.answer_wait(number); },
    [self](atom::sweep) { self->state.sweep(); },
  };
}

} // namespace coppice
