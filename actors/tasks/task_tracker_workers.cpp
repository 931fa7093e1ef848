// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that talks to workers.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/lease/reconcile.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/retry_policy.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/formats.hpp"

#include <set>
#include <utility>

namespace coppice {

namespace {

/// Tells a node the newest checkpoint of an attempt, if there is one.
void add_saved(const table_view& view, const attempt_key& key,
               proto::Welcome& out) {
  auto last = last_staged(view, key.task);
  if (last.attempt != key.attempt)
    return;
  auto& saved = *out.add_saved();
  assign_ref(*saved.mutable_ref(), key);
  saved.set_version(last.version);
}

/// Returns whether an attempt has ended by a report of its own node.
bool was_reported(const table_view& view, const attempt_key& key) {
  auto ended = get_attempt(view, key.task, key.attempt);
  return ended
         && (ended->reason() == proto::COMPLETED
             || ended->reason() == proto::ATTEMPT_FAILED);
}

} // namespace

// -- connections --------------------------------------------------------------

void task_tracker_state::send_to(const worker_key& who,
                                 proto::StopAttempts order) {
  if (sessions.is_connected(who))
    self->send(workers.at(who.node), std::move(order));
}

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

// -- hello --------------------------------------------------------------------

caf::result<proto::Welcome> task_tracker_state::on_hello(proto::Hello& x,
                                                         worker_actor& from) {
  if (!sessions.admit(x, from ? from.id() : 0)) {
    proto::Welcome refused;
    set_error(
      *refused.mutable_error(),
      {ec::conflict, "node " + x.node() + " has connected again since"});
    return refused;
  }
  auto promise = self->make_response_promise<proto::Welcome>();
  auto hello = std::make_shared<proto::Hello>(std::move(x));
  // Registering ends what older incarnations held, at the cost of a retry each.
  // So their last words must be durable first.
  auto words = take_last_words(*hello);
  auto none = words.items_size() == 0;
  auto command = hand_over(*hello);
  auto told
    = [this, hello, command, from, promise](proto::Outcome& outcome) mutable {
        if (!outcome.has_error())
          return register_node(hello, command, from, promise);
        proto::Welcome refused;
        *refused.mutable_error() = outcome.error();
        promise.deliver(std::move(refused));
      };
  if (!none)
    propose_ends(std::move(words), std::move(told));
  give_up_older({hello->node(), hello->incarnation()});
  if (none)
    register_node(hello, command, from, promise);
  return promise;
}

proto::RegisterCommand task_tracker_state::hand_over(const proto::Hello& x) {
  proto::RegisterCommand out;
  worker_key who{x.node(), x.incarnation()};
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto known = find_node(view, who.node);
    if (!known || known->incarnation >= who.incarnation
        || get_format(view) < adoption_format)
      return;
    for (auto& ref : x.holds()) {
      if (!book.hand_over(to_attempt_key(ref), who, self->clock().now()))
        continue;
      auto& item = *out.add_adopted();
      *item.mutable_id() = ref.task();
      item.set_attempt(ref.attempt());
    }
  });
  if (!read)
    log::error("{} cannot read the attempts that node {} adopts: {}",
               options.group, who.node, to_string(read.error()));
  return out;
}

void task_tracker_state::register_node(
  const std::shared_ptr<proto::Hello>& x, proto::RegisterCommand adopted,
  const worker_actor& from, caf::typed_response_promise<proto::Welcome> promise,
  bool may_repeat) {
  proto::Command command;
  auto& out = *command.mutable_register_() = std::move(adopted);
  out.set_node(x->node());
  out.set_incarnation(x->incarnation());
  *out.mutable_kinds() = x->kinds();
  *out.mutable_labels() = x->labels();
  out.set_slots(x->slots());
  out.set_host(x->host());
  out.set_pid(x->pid());
  add_offers(*x, out);
  auto offers = out.offers();
  propose(std::move(command), [this, x, from, offers, promise,
                               may_repeat](proto::Outcome& outcome) mutable {
    if (outcome.has_error())
      *outcome.mutable_register_()->mutable_error() = outcome.error();
    else if (may_repeat && offers.items_size() > 0
             && sessions.is_latest(*x, from ? from.id() : 0)
             && has_blocked_offer(*x, outcome.register_().offers()))
      return register_node(x, {}, from, promise, false);
    promise.deliver(welcome(*x, from, offers, outcome.register_()));
  });
}

proto::Welcome task_tracker_state::welcome(const proto::Hello& x,
                                           const worker_actor& from,
                                           const proto::LeaseCommand& offers,
                                           const proto::RegisterOutcome& said) {
  proto::Welcome result;
  result.set_lease_ms(options.lease.count());
  result.set_shards(cluster.shards);
  result.set_delegates_limits(true);
  if (said.has_error()) {
    *result.mutable_error() = said.error();
    log::warn("{} refuses node {}: {}", options.group, x.node(),
              said.error().message());
    return result;
  }
  bury_older({x.node(), x.incarnation()});
  attempt_ends released;
  if (sessions.record_end(x.node(), node_evidence::nothing))
    for (auto& ref : said.released())
      released.items.push_back({x.node(), from_ref(ref)});
  tell_ends(std::move(released));
  for (auto i = 0; i < said.fates_size(); ++i)
    if (said.fates(i).state() == proto::WAITING)
      waits(from_ref(said.released(i)), said.fates(i).due_ms());
  sessions.open(x, wall_clock_ms());
  workers[x.node()] = from;
  self->monitor(from);
  book.heard({x.node(), x.incarnation()}, self->clock().now());
  std::set<attempt_key> held;
  for (auto& ref : x.holds())
    held.insert(to_attempt_key(ref));
  grant_offers(offers, said.offers(), held, result);
  reconcile(x, held, result);
  stop_waiting_for({x.node()});
  log::info("{} accepted node {} (incarnation {}, {} slots); attempts: {} "
            "released, {} held, {} missing, {} obsolete",
            options.group, x.node(), x.incarnation(), x.slots(),
            said.released_size(), x.holds_size(), result.missing_size(),
            result.obsolete_size());
  return result;
}

proto::FinishCommand task_tracker_state::take_last_words(proto::Hello& x) {
  proto::FinishCommand ended;
  ended.mutable_items()->Swap(x.mutable_finishes());
  worker_key who{x.node(), x.incarnation()};
  for (auto& item : *ended.mutable_items()) {
    complete_end(x.node(), item); // Tasks wait until its offers are decided.
    // Keeps it from being given up. If this end is lost, the node reports it
    // again.
    auto key = to_attempt_key(item.id(), item.attempt());
    if (auto* held = book.find(key);
        held && held->worker.node == who.node && held->worker < who)
      book.erase(key);
  }
  return ended;
}

void task_tracker_state::give_up_older(const worker_key& x) {
  std::vector<verdict> lost;
  for (auto& older : book.holders_before(x))
    for (auto& key : book.held_by(older))
      lost.push_back({key, proto::NODE_GONE});
  if (!lost.empty())
    log::warn("{} gives up {} attempts on node {}: it has restarted",
              options.group, lost.size(), x.node);
  give_up(lost);
}

void task_tracker_state::bury_older(const worker_key& x) {
  for (auto& older : book.holders_before(x))
    book.node_gone(older);
}

void task_tracker_state::reconcile(const proto::Hello& x,
                                   const std::set<attempt_key>& held,
                                   proto::Welcome& out) {
  leased_attempts leased;
  // The node has only missed the acknowledgement; that is not counted.
  std::set<attempt_key> reported;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& lease : get_leases_of(view, x.node())) {
      leased[{lease.task, lease.attempt}] = lease.cancel_requested;
      if (lease.must_restart)
        orders.add_restart({lease.task, lease.attempt});
      if (get_change_count(view) > 0)
        *out.add_limits() = time_limit_of(view, lease);
    }
    for (auto& key : held)
      if (leased.contains(key))
        add_saved(view, key, out);
      else if (was_reported(view, key))
        reported.insert(key);
  });
  if (!read) {
    set_error(*out.mutable_error(), read.error());
    return;
  }
  auto said = coppice::reconcile(held, leased);
  proto::FinishCommand ended;
  for (auto& key : said.missing) {
    assign_ref(*out.add_missing(), key);
    *ended.add_items() = judge_missing(key, book.find(key));
  }
  for (auto& key : said.obsolete) {
    assign_ref(*out.add_obsolete(), key);
    if (!reported.contains(key))
      *ended.add_items() = judge_obsolete(key, x.node());
  }
  for (auto& key : said.cancelled)
    assign_ref(*out.add_cancelled(), key);
  // The order to stop may have gone to a connection or a process that is gone.
  for (auto& key : held)
    if (auto* lease = book.find(key);
        lease && lease->stopping && lease->stopping != proto::CANCEL_REQUESTED)
      stop_attempt(lease->worker, key, *lease->stopping);
  judge(std::move(ended));
}

// -- reports ------------------------------------------------------------------

caf::result<proto::ReportAck> task_tracker_state::on_report(proto::Report& x) {
  proto::ReportAck ack;
  ack.set_number(x.number());
  ack.set_shards(cluster.shards);
  auto now = self->clock().now();
  cluster.add_drain_orders(x.node(), now, ack);
  auto* w = sessions.heard({x.node(), x.incarnation()}, wall_clock_ms());
  if (!w) {
    set_error(*ack.mutable_error(),
              {ec::not_found, "this leader does not know node " + x.node()
                                + ": it must register first"});
    return ack;
  }
  book.heard({x.node(), x.incarnation()}, now);
  for (auto& report : *x.mutable_attempts()) {
    auto key = to_attempt_key(report.ref());
    if (!book.find(key)) {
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
        now, w->format >= lasting_changes_format);
    book.transfers(key, report.transfer(), now);
    book.details(key, report);
    if (report.has_progress())
      book.progress(key, std::move(*report.mutable_progress()), now);
  }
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

void task_tracker_state::complete_end(const std::string& node,
                                      proto::FinishCommand::Item& x) {
  x.set_reporter(node);
  if (x.outcome() == proto::SUCCEEDED)
    return;
  x.set_node_wait_ms(node_wait_ms(x));
  auto may_be_node = evidence_of(x) == node_evidence::bad && !x.out_of_memory()
                     && !client_of(node) && sessions.size() > 1;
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
    auto chunk = get_chunk(view, task, which, x.chunk());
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
