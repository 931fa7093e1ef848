// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/gang_watch.hpp"

#include "runtime/refusal.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/gang_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using proto::CopyRound;

namespace {

/// Number of ranks that `explain` names.
constexpr size_t max_explained_ranks = 5;

/// Returns whether an order is due, and if so, records that it is given.
bool take_turn(std::optional<gang_watch::time_point>& last,
               gang_watch::time_point now) {
  if (last && now - *last < gang_watch::interval)
    return false;
  last = now;
  return true;
}

} // namespace

struct gang_watch::gang_reconciler {
  void run() {
    if (row.gang().is_stopping() || std::ranges::any_of(x.reports, [](auto& y) {
          return y.second.is_stopping();
        }))
      return stop_ranks();
    if (!row.gang().has_addresses())
      return propose_launch();
    order_launch();
    order_finish();
    order_save();
    order_round();
    if (auto leak = std::exchange(x.leak, std::nullopt))
      *add_order(key.task).mutable_leak() = std::move(*leak);
  }

  void stop_ranks() {
    // A rank that takes over a folder never gets ready, and ends by itself.
    auto spares_unready
      = row.gang().takes_over() && !row.gang().has_addresses();
    for (auto& id : ranks)
      if (auto* held = book.find({id, key.attempt});
          held && !held->stopping && !held->ended
          && !(spares_unready && x.reports[id].host().empty()))
        out.stops.push_back({id, key.attempt});
  }

  void propose_launch() {
    auto is_ready = [&](auto& id) { return !x.reports[id].host().empty(); };
    if (!std::ranges::all_of(ranks, is_ready) || !take_turn(x.proposed_at, now))
      return;
    auto& launch = out.launches.emplace_back();
    assign_ref(*launch.mutable_id(), key.task);
    launch.set_attempt(key.attempt);
    launch.mutable_addresses()->set_port(x.reports[key.task].port());
    for (auto& id : ranks) {
      launch.mutable_addresses()->add_hosts(x.reports[id].host());
      launch.mutable_addresses()->add_host_names(x.reports[id].host_name());
    }
  }

  void order_finish() {
    if (!row.gang().has_own_end() || !take_turn(x.finished_at, now))
      return;
    for (auto& id : ranks)
      if (id != key.task && book.find({id, key.attempt}))
        add_order(id).set_finish(true);
  }

  void order_launch() {
    if (!take_turn(x.ordered_at, now))
      return;
    for (auto& id : ranks)
      if (auto* held = book.find({id, key.attempt});
          held && held->started_ms == 0)
        *add_order(id).mutable_launch() = row.gang().addresses();
  }

  /// Returns how far a rank is in the round of rank 0.
  CopyRound::Step step_of(const task_id& rank) {
    auto& own = x.reports[rank].round();
    return own.number() == x.reports[key.task].round().number()
             ? own.step()
             : CopyRound::WANTED;
  }

  /// Returns the step that all ranks must reach next.
  CopyRound next_step() {
    auto out = x.reports[key.task].round();
    auto min_step = CopyRound::STORED;
    for (auto& id : ranks) {
      if (step_of(id) >= CopyRound::DONE)
        return x.reports[id].round();
      if (book.find({id, key.attempt}))
        min_step = std::min(min_step, step_of(id));
    }
    if (min_step == CopyRound::STORED)
      set_error(*out.mutable_failure(),
                {ec::conflict, "a rank has ended without storing its files"});
    // A rank forgets the round if its node restarts.
    auto is_forgotten
      = min_step == CopyRound::WANTED && out.step() >= CopyRound::COPYING;
    out.set_step(out.has_failure() || is_forgotten ? CopyRound::GIVEN_UP
                 : min_step == CopyRound::WANTED   ? CopyRound::PAUSED
                                                   : CopyRound::COPYING);
    return out;
  }

  void order_round() {
    if (!x.reports[key.task].has_round())
      return;
    auto next = next_step();
    if (auto bytes = next.SerializeAsString();
        std::exchange(x.round_order, bytes) != bytes)
      x.round_ordered_at.reset();
    auto is_silent = [&](auto& id) {
      return book.silence_of({id, key.attempt}).has_value();
    };
    if (!take_turn(x.round_ordered_at, now)
        || (next.step() == CopyRound::PAUSED
            && std::ranges::any_of(ranks, is_silent)))
      return;
    // The outcome matters only to rank 0, and to ranks that are paused.
    for (auto& id : ranks)
      if (step_of(id) < std::min(next.step(), CopyRound::DONE)
          && (next.step() < CopyRound::DONE || id == key.task
              || step_of(id) == CopyRound::PAUSED))
        *add_order(id).mutable_round() = next;
  }

  /// Passes the eviction of another rank on to rank 0, which picks the moment.
  void order_save() {
    proto::RankOrder::Save save;
    for (auto& [id, report] : x.reports)
      if (auto* held = book.find({id, key.attempt});
          held && report.evicted() != proto::REASON_UNSPECIFIED
          && save.reason() != proto::NODE_STOPPED) {
        save.set_reason(report.evicted());
        save.set_node(held->worker.node);
        save.set_may_wait_ms(report.may_wait_ms());
      }
    if (std::exchange(x.save_reason, save.reason()) != save.reason()
        || save.reason() != proto::REASON_UNSPECIFIED)
      *add_order(key.task).mutable_save() = std::move(save);
  }

  proto::RankOrder& add_order(const task_id& rank) {
    auto& order = out.orders.emplace_back();
    assign_ref(*order.mutable_ref(), attempt_key{rank, key.attempt});
    return order;
  }

  const table_view& view;
  const attempt_key& key;
  watched_gang& x;
  const proto::TaskRow& row;
  const lease_book& book;
  time_point now;
  steps& out;
  std::vector<task_id> ranks = ranks_of(key.task, row, row.gang().nodes());
};

void gang_watch::add(const task_id& gang, const attempt_key& rank) {
  gang_of_[rank] = gang;
  gangs_[{gang, rank.attempt}].reports[rank.task];
  on_change(rank);
}

void gang_watch::on_report(const attempt_key& rank,
                           const proto::RankReport& x) {
  auto* gang = find(rank);
  if (!gang
      || gang->reports[rank.task].SerializeAsString() == x.SerializeAsString())
    return;
  if (x.has_leak()
      && x.leak().value() != gang->reports[rank.task].leak().value())
    gang->leak = x.leak();
  gang->reports[rank.task] = x;
  on_change(rank);
}

void gang_watch::on_change(const attempt_key& rank) {
  if (auto* gang = find(rank))
    due_at_ = gang->due_at = {};
}

gang_watch::watched_gang* gang_watch::find(const attempt_key& rank) {
  auto i = gang_of_.find(rank);
  return i == gang_of_.end() ? nullptr : &gangs_.at({i->second, rank.attempt});
}

gang_watch::steps gang_watch::reconcile(const table_view& view,
                                        const lease_book& book,
                                        time_point now) {
  steps out;
  due_at_ = now + interval;
  for (auto i = gangs_.begin(); i != gangs_.end();) {
    auto& [key, x] = *i++;
    if (now >= x.due_at) {
      x.due_at = now + interval;
      auto row = get_task(view, key.task).value_or(proto::TaskRow{});
      if (view.failure())
        break;
      if (row.state() != proto::LEASED || row.attempt() != key.attempt) {
        for (auto& [id, report] : x.reports)
          gang_of_.erase({id, key.attempt});
        gangs_.erase(std::prev(i));
        continue;
      }
      gang_reconciler{view, key, x, row, book, now, out}.run();
    }
    due_at_ = std::min(due_at_, x.due_at);
  }
  return out;
}

std::vector<std::string> gang_watch::explain(const table_view& view,
                                             const lease_book& book,
                                             const worker_sessions& sessions,
                                             const attempt_key& gang) const {
  auto known = gangs_.find(gang);
  auto row = get_task(view, gang.task);
  if (known == gangs_.end() || !row || row->state() != proto::LEASED)
    return {};
  std::vector<std::string> out;
  auto& state = row->gang();
  if (state.has_own_end() && !state.is_stopping())
    out.emplace_back("rank 0 has succeeded, and waits for the other ranks");
  if (state.has_deciding_end() && state.is_stopping())
    out.push_back("rank " + std::to_string(state.deciding_rank())
                  + " has ended, so the other ranks are being stopped");
  auto ranks = ranks_of(gang.task, *row, state.nodes());
  for (size_t i = 0; i < ranks.size() && out.size() < max_explained_ranks;
       ++i) {
    auto* held = book.find({ranks[i], gang.attempt});
    auto report = known->second.reports.find(ranks[i]);
    if (!held || report == known->second.reports.end())
      continue;
    auto name = "rank " + std::to_string(i) + " on node " + held->worker.node;
    if (book.silence_of({ranks[i], gang.attempt})
        || !sessions.is_connected(held->worker))
      out.push_back(name + " is silent; 'coppice explain "
                    + to_string(gang.task) + '/' + std::to_string(i)
                    + "' shows how long it is waited for");
    else if (held->stopping)
      out.push_back(name + " is being stopped");
    else if (report->second.evicted() != proto::REASON_UNSPECIFIED)
      out.push_back(name + " must leave, and waits for rank 0 to save");
    else if (!state.has_addresses() && report->second.host().empty())
      out.push_back(name + " is not ready"
                    + (held->transfer.empty() ? "" : ": " + held->transfer));
    else if (i > 0)
      out.push_back(name + (state.has_addresses() ? " runs" : " is ready"));
  }
  return out;
}

} // namespace coppice
