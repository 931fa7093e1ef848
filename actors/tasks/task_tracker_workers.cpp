// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that talks to workers.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/retry_policy.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/task_tables.hpp"

#include <set>
#include <utility>

namespace coppice {

// -- connections --------------------------------------------------------------

void task_tracker_state::send_to(const worker_key& who,
                                 proto::StopAttempts order) {
  if (sessions.is_connected(who))
    self->send(workers.at(who.node), std::move(order));
}

namespace {

/// The answer to a report would extend the lease of an exclusive attempt.
bool must_stop_before_verdict(const tables& store, const task_id& id) {
  auto found = store.read(
    [&](const table_view& view, uint64_t) { return is_exclusive(view, id); });
  return !found || found.value();
}

} // namespace

void task_tracker_state::stop_attempt(const worker_key& where,
                                      const attempt_key& key,
                                      proto::Reason why) {
  proto::StopAttempts order;
  order.set_reason(why);
  assign_ref(*order.add_refs(), key);
  send_to(where, std::move(order));
}

void task_tracker_state::on_down(const caf::down_msg& x) {
  for (auto i = workers.begin(); i != workers.end();) {
    if ((i++)->second.address() != x.source)
      continue;
    auto node = workers.extract(std::prev(i)).key();
    // This does not prove that it is dead: its leases last until they expire.
    auto leases = book.count(sessions.disconnect(node));
    // Scheduling clients have no connection: they ask again, or they do not.
    if (client_of(node) && leases == 0)
      continue;
    log::warn("{} lost the connection to node {}, which keeps its {} leases "
              "until they expire",
              options.group, node, leases);
  }
}

// -- reports ------------------------------------------------------------------

caf::result<proto::ReportAck> task_tracker_state::on_report(proto::Report& x) {
  proto::ReportAck ack;
  ack.set_number(x.number());
  ack.set_shards(cluster.shards);
  auto now = self->clock().now();
  cluster.add_drain_orders(x.node(), now, ack);
  if (!sessions.heard({x.node(), x.incarnation()}, wall_clock_ms())) {
    set_error(*ack.mutable_error(),
              {ec::not_found, "this leader does not know node " + x.node()
                                + ": it must register first"});
    return ack;
  }
  sessions.set_unsent_logs(x.node(), x.unsent_logs());
  // This answer promises nothing, so it needs no barrier.
  if (x.is_idle() && book.count({x.node(), x.incarnation()}) == 0) {
    ack.set_is_idle(true);
    return ack;
  }
  book.heard({x.node(), x.incarnation()}, now);
  confirm_leases(x, ack);
  if (x.number() == 0)
    unconfirmed.note_backlog(x.node(), now);
  for (auto& report : *x.mutable_attempts()) {
    auto key = to_attempt_key(report.ref());
    if (auto* held = book.find(key); !held || held->ended) {
      if (!held || must_stop_before_verdict(*store, key.task))
        stop_attempt({x.node(), x.incarnation()}, key, proto::LEASE_EXPIRED);
      continue;
    }
    book.started(key, report.started_ms(), now);
    // Both dates are the worker's, so the clocks of the machines may differ.
    if (report.started_ms() > 0)
      book.running(
        key,
        std::chrono::milliseconds{std::max(x.sent_ms(), report.started_ms())
                                  - report.started_ms()},
        now);
    book.transfers(key, report.transfer(), now);
    book.details(key, report);
    if (report.has_rank())
      gangs.on_report(key, report.rank());
    if (report.has_progress())
      book.progress(key, std::move(*report.mutable_progress()), now);
  }
  reconcile_gangs();
  for (auto& limit : x.confirmed())
    orders.confirm(limit);
  if (x.confirmed_size() > 0)
    answer_changes(now);
  if (x.finishes_size() == 0)
    return renew(std::move(ack));
  proto::FinishCommand ended;
  ended.mutable_items()->Swap(x.mutable_finishes());
  for (auto& item : *ended.mutable_items())
    complete_end(x.node(), item);
  auto promise = self->make_response_promise<proto::ReportAck>();
  propose_ends(std::move(ended),
               [ack, promise](proto::Outcome& outcome) mutable {
                 if (outcome.has_error())
                   *ack.mutable_error() = outcome.error();
                 promise.deliver(std::move(ack));
               });
  return promise;
}

void task_tracker_state::confirm_leases(const proto::Report& x,
                                        proto::ReportAck& out) {
  const worker_key who{x.node(), x.incarnation()};
  for (auto& ref : x.awaits_lease())
    if (auto* held = book.find(to_attempt_key(ref));
        held && held->worker == who && !held->ended)
      *out.add_may_start() = ref;
    else
      stop_attempt(who, to_attempt_key(ref), proto::LEASE_EXPIRED);
}

void task_tracker_state::complete_end(const std::string& node,
                                      proto::FinishCommand::Item& x) {
  x.set_reporter(node);
  if (x.outcome() == proto::SUCCEEDED)
    return;
  x.set_node_wait_ms(node_wait_ms(x));
  // After a change of leader, the other workers may not have connected yet.
  auto has_others = sessions.size() > 1 || cluster.count_workers() > 1;
  auto may_be_node = evidence_of(x) == node_evidence::bad && !x.out_of_memory()
                     && !client_of(node) && has_others;
  x.set_avoid_ms(may_be_node ? max_node_rule_wait.count() : 0);
  // The worker knows the leader's limits only as they were at the start.
  if (auto* held = book.find(to_attempt_key(x.id(), x.attempt()));
      held
      && (x.reason() == proto::TOTAL_TIMEOUT || x.reason() == proto::STALLED
          || (x.reason() == proto::ATTEMPT_TIMEOUT && held->stopping)))
    *x.mutable_error() = stopped(x.reason(), held->limits).error();
}

/// An answer lets a worker continue with what it holds. A leader that was
/// deposed but does not know it yet must not allow that.
caf::result<proto::ReportAck> task_tracker_state::renew(proto::ReportAck ack) {
  // Nobody can have deposed this leader, and a slow disk must not cost leases.
  if (lead.alone)
    return ack;
  auto promise = self->make_response_promise<proto::ReportAck>();
  self->request(replicator, caf::infinite, atom::barrier::value)
    .then(
      [promise, ack](const proto::Outcome& leads) mutable {
        if (leads.has_error())
          *ack.mutable_error() = leads.error();
        promise.deliver(std::move(ack));
      },
      [promise, ack](const caf::error& err) mutable {
        *ack.mutable_error() = unknown_outcome(err);
        promise.deliver(std::move(ack));
      });
  return promise;
}

// -- checkpoints --------------------------------------------------------------

caf::result<proto::CheckpointOutcome>
task_tracker_state::on_save(proto::SaveCheckpoint& x) {
  auto promise = self->make_response_promise<proto::CheckpointOutcome>();
  auto key = to_attempt_key(x.chunk().id(), x.chunk().attempt());
  if (auto* held = book.find(key); x.chunk().last() && held)
    if (x.chunk().progress().changed_ms() == 0)
      *x.mutable_chunk()->mutable_progress() = held->progress;
  proto::Command command;
  command.mutable_checkpoint()->Swap(x.mutable_chunk());
  propose(std::move(command), [promise](proto::Outcome& outcome) mutable {
    if (outcome.has_error())
      *outcome.mutable_checkpoint()->mutable_error() = outcome.error();
    promise.deliver(std::move(*outcome.mutable_checkpoint()));
  });
  return promise;
}

proto::CheckpointChunk
task_tracker_state::on_load(const proto::LoadCheckpoint& x) {
  proto::CheckpointChunk result;
  auto task = from_ref(x.ref().task());
  checkpoint_name which{x.head().attempt(), x.head().version()};
  auto read = store->read([&](const table_view& view, uint64_t) {
    // All ranks of a gang resume from the checkpoint of rank 0.
    auto row = get_task(view, task);
    auto chunk
      = get_chunk(view, row ? gang_of(task, *row) : task, which, x.chunk());
    return chunk ? std::optional{std::string{*chunk}} : std::nullopt;
  });
  if (!read)
    set_error(*result.mutable_error(), read.error());
  else if (!read.value())
    set_error(*result.mutable_error(),
              {ec::not_found, "this checkpoint of task " + to_string(task)
                                + " no longer exists"});
  else
    result.set_data(std::move(*read.value()));
  return result;
}

} // namespace coppice
