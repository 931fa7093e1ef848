// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that registers workers, and lets tasks wait for
// a node that has their work.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/health/patience.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "storage/query/work_offers.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

// -- registering --------------------------------------------------------------

caf::result<proto::Welcome> task_tracker_state::on_hello(proto::Hello& hello,
                                                         worker_actor& from) {
  if (!sessions.admit(hello, from ? from.id() : 0)) {
    proto::Welcome refused;
    set_error(
      *refused.mutable_error(),
      {ec::conflict, "node " + hello.node() + " has connected again since"});
    return refused;
  }
  for (auto& item : *hello.mutable_finishes())
    complete_end(hello.node(),
                 item); // Tasks wait until its offers are decided.
  auto x = std::make_shared<open_hello>(
    open_hello{registration{std::move(hello)}, from,
               self->make_response_promise<proto::Welcome>()});
  auto ends = x->steps.take_saved_ends(book);
  auto read = store->read([&](const table_view& view, uint64_t) {
    x->steps.adopt(view, book, self->clock().now());
  });
  if (!read)
    log::error("{} cannot read the attempts that node {} adopts: {}",
               options.group, x->steps.worker().node, to_string(read.error()));
  // Registering ends what older incarnations held, at the cost of a retry each.
  // So their saved ends must be durable first.
  auto has_ends = ends.items_size() > 0;
  if (has_ends)
    propose_ends(std::move(ends), [this, x](proto::Outcome& outcome) {
      if (outcome.has_error())
        refuse_hello(*x, outcome.error());
      else
        register_node(x);
    });
  give_up_older(x->steps.hello());
  if (!has_ends)
    register_node(x);
  return x->promise;
}

void task_tracker_state::register_node(const std::shared_ptr<open_hello>& x) {
  auto undelivered = store->read([&](const table_view& view, uint64_t) {
    return x->steps.choose_offers(view, book, cluster);
  });
  if (undelivered)
    judge(std::move(undelivered.value()));
  else
    log::error(
      "{} cannot read the tasks for which node {} has local progress: {}",
      options.group, x->steps.worker().node, to_string(undelivered.error()));
  proto::Command command;
  *command.mutable_register_() = x->steps.command();
  propose(std::move(command), [this, x](proto::Outcome& outcome) {
    auto& done = outcome.register_();
    if (outcome.has_error() || done.has_error())
      return refuse_hello(*x,
                          done.has_error() ? done.error() : outcome.error());
    on_registered(x->steps.worker(), done);
    auto repeats = store->read([&](const table_view& view, uint64_t) {
      return sessions.is_latest(x->steps.hello(), x->from ? x->from.id() : 0)
             && x->steps.must_repeat(view, done.offers());
    });
    if (repeats && repeats.value())
      register_node(x);
    else
      x->promise.deliver(welcome(*x, done));
  });
}

void task_tracker_state::refuse_hello(open_hello& x, const proto::Error& why) {
  log::warn("{} refuses node {}: {}", options.group, x.steps.worker().node,
            why.message());
  proto::Welcome out;
  *out.mutable_error() = why;
  x.promise.deliver(std::move(out));
}

void task_tracker_state::on_registered(const worker_key& who,
                                       const proto::RegisterOutcome& outcome) {
  bury_older(who);
  attempt_ends released;
  for (auto& ref : outcome.released())
    released.items.push_back({who.node, from_ref(ref)});
  tell_ends(std::move(released));
  for (auto i = 0; i < outcome.fates_size(); ++i)
    if (outcome.fates(i).state() == proto::WAITING)
      waits(from_ref(outcome.released(i)), outcome.fates(i).due_ms());
}

proto::Welcome
task_tracker_state::welcome(open_hello& x,
                            const proto::RegisterOutcome& outcome) {
  auto now = self->clock().now();
  auto who = x.steps.worker();
  auto& hello = x.steps.hello();
  sessions.open(hello, wall_clock_ms());
  self->monitor(workers[who.node] = x.from);
  if (x.from)
    activities().name_peer(x.from.node(), "node " + who.node);
  book.heard(who, now);
  unconfirmed.confirm(x.steps.held());
  proto::Welcome out;
  out.set_lease_ms(options.lease.count());
  out.set_shards(cluster.shards);
  auto ended = store->read([&](const table_view& view, uint64_t) {
    for (auto& y : x.steps.accept_offers(view, outcome.offers(), out)) {
      book.grant(y.key, who, y.limits, total_left(y.limits, y.first_leased_ms),
                 now);
      unconfirmed.add(y.key, now);
    }
    return x.steps.reconcile(view, book, out);
  });
  if (!ended) {
    set_error(*out.mutable_error(), ended.error());
    return out;
  }
  for (auto& key : x.steps.held())
    repeat_orders(key);
  judge(std::move(ended.value()));
  stop_waiting_for({who.node});
  log::info("{} accepted node {} (incarnation {}, {} slots); attempts: {} "
            "released, {} held, {} missing, {} obsolete",
            options.group, who.node, who.incarnation, hello.slots(),
            outcome.released_size(), hello.holds_size(), out.missing_size(),
            out.obsolete_size());
  return out;
}

void task_tracker_state::give_up_older(const proto::Hello& x) {
  std::vector<verdict> lost;
  for (auto& older : book.holders_before({x.node(), x.incarnation()}))
    for (auto& key : book.held_by(older))
      lost.push_back({key, proto::NODE_GONE});
  if (!lost.empty())
    log::warn("{} gives up {} attempts on node {}: it has restarted",
              options.group, lost.size(), x.node());
  give_up(lost, x);
}

void task_tracker_state::bury_older(const worker_key& x) {
  for (auto& older : book.holders_before(x))
    book.node_gone(older);
}

// -- waiting for a node -------------------------------------------------------

uint64_t task_tracker_state::node_wait_ms(const proto::FinishCommand::Item& x) {
  if (!x.has_unsaved_work() || x.reason() != proto::NODE_STOPPED
      || cluster.is_in_fleet(x.reporter()) || cluster.is_drained(x.reporter()))
    return 0;
  auto read = store->read([&](const table_view& view, uint64_t) {
    return get_stake(view, to_attempt_key(x.id(), x.attempt()),
                     wall_clock_ms() - state_now());
  });
  auto work = read ? read.value() : std::nullopt;
  if (!work)
    return 0;
  auto wait = patience_for(
    std::chrono::milliseconds{state_now() - work->since_ms},
    silent_node_status::away, true, {options.lease, options.patience});
  return static_cast<uint64_t>(wait.count());
}

void task_tracker_state::stop_waiting_for(const std::set<std::string>& nodes) {
  if (nodes.empty() || !lead.ready)
    return;
  auto until_ms
    = state_now() + std::max(options.lease, options.patience).count();
  auto found = store->read([&](const table_view& view, uint64_t) {
    return end_waits_for(view, nodes, until_ms, [this](auto& node) {
      return sessions.is_node_connected(node);
    });
  });
  if (found)
    wake(std::move(found.value()));
  else
    log::error("{} cannot read which tasks wait for a node: {}", options.group,
               to_string(found.error()));
}

} // namespace coppice
