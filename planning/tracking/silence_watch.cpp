// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/silence_watch.hpp"

#include "runtime/task/task_state.hpp"
#include "storage/rows/gang_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using std::chrono::milliseconds;

namespace {

/// Returns the nodes on which the ranks of a gang are leased.
std::set<std::string> nodes_of_ranks(const silence_watch::inputs& in,
                                     const attempt_key& gang) {
  std::set<std::string> out;
  if (auto row = get_task(in.view, gang.task); row && is_in_gang(*row))
    for (auto& id : ranks_of(gang.task, *row, row->gang().nodes()))
      if (auto* held = in.book.find({id, gang.attempt}))
        out.insert(held->worker.node);
  return out;
}

} // namespace

std::vector<attempt_key> silence_watch::review(const inputs& in) {
  next_review_
    = in.now
      + std::min<milliseconds>(limits_.least / 10, std::chrono::seconds{1});
  std::erase_if(displaced_, [&](auto& x) {
    auto row = get_task(in.view, x.first.task);
    return !row || row->attempt() != x.first.attempt || row->paused()
           || has_ended(row->state());
  });
  auto before = std::exchange(awaited_, {});
  std::vector<attempt_key> out;
  std::set<task_id> asked;
  for (auto& key : in.book.silent()) {
    auto known = before.find(key);
    auto work = known != before.end()
                  ? std::optional{known->second.work}
                  : get_stake(in.view, key, in.wall_ms - in.state_ms);
    if (!work)
      continue;
    auto& x = awaited_[key] = weigh(in, key, *work);
    if (x.at_most.count() <= 0) {
      out.push_back(key);
    } else if (x.with_capacity.count() <= 0
               && asked.insert(work->task).second) {
      x.own_nodes = nodes_of_ranks(in, {work->task, key.attempt});
      candidates_.push_back(key);
    }
  }
  // Free capacity is scarce, so give it first to the attempts that would lose
  // the least work.
  std::ranges::sort(candidates_, std::ranges::greater{}, [this](auto& key) {
    return awaited_.at(key).work.since_ms;
  });
  return out;
}

silence_watch::awaited_command silence_watch::weigh(const inputs& in,
                                                    const attempt_key& key,
                                                    const stake& work) const {
  auto& held = *in.book.find(key);
  auto& node = held.worker.node;
  const observed_silence seen{held.worker.incarnation,
                              in.book.silence_of(key).value_or(milliseconds{0}),
                              held.adopted && !in.sessions.contains(node),
                              in.wall_ms,
                              in.cluster.time_at(in.now),
                              work.ends_with_node,
                              in.cluster.has_list()};
  auto counted = effective_silence(seen, in.cluster.find(node), limits_);
  auto silent = std::max(seen.unheard, counted.length);
  auto work_at_risk
    = (milliseconds{in.state_ms - work.since_ms} - silent) * work.ranks;
  auto left = [&](bool gains) {
    return patience_for(work_at_risk, counted.node, gains, limits_)
           - counted.length;
  };
  return {node, work, silent,
          left(work.has_try || in.cluster.is_in_fleet(node)), left(false)};
}

std::optional<silence_watch::capacity_query> silence_watch::query() const {
  if (candidates_.empty())
    return std::nullopt;
  capacity_query out;
  for (auto& [key, task_class] : displaced_)
    out.needs.push_back({task_class});
  for (auto& key : candidates_) {
    auto& x = awaited_.at(key);
    out.needs.push_back({x.work.task_class, x.own_nodes});
  }
  for (auto& [key, x] : awaited_)
    out.silent_nodes.insert(x.node);
  return out;
}

std::vector<attempt_key>
silence_watch::on_capacity(const std::vector<bool>& fits) {
  auto asked = std::exchange(candidates_, {});
  std::vector<attempt_key> out;
  for (size_t i = 0; i < asked.size() && !fits.empty(); ++i)
    if (fits.at(fits.size() - asked.size() + i))
      out.push_back(asked[i]);
  return out;
}

std::vector<lease_book::expiry>
silence_watch::give_up(const std::vector<attempt_key>& keys, lease_book& book) {
  std::vector<lease_book::expiry> out;
  for (auto& key : keys) {
    if (!book.silence_of(key))
      continue;
    auto& x = awaited_.at(key);
    auto is_long = x.silent >= std::chrono::seconds{1};
    book.lose_patience(
      key,
      is_long ? std::chrono::floor<std::chrono::seconds>(x.silent) : x.silent);
    displaced_[{x.work.task, key.attempt}] = x.work.task_class;
    out.push_back({key, book.find(key)->worker, proto::LEASE_EXPIRED, true});
  }
  return out;
}

std::optional<std::string>
silence_watch::explain(const attempt_key& key, const lease_book& book) const {
  auto i = awaited_.find(key);
  if (i == awaited_.end() || !book.silence_of(key))
    return std::nullopt;
  auto& x = i->second;
  return explain_patience(x.node, x.silent, x.with_capacity, x.at_most);
}

} // namespace coppice
