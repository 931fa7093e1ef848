// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/failure_evidence.hpp"

#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// By how much the same command may start later on one node than on another.
constexpr auto start_jitter = std::chrono::milliseconds{500};

/// For how long a failure shows that its product fails on that node, too.
constexpr auto failure_relevance = std::chrono::seconds{5};

/// The bits of `history::recent`.
constexpr size_t max_extra_failures = 16;

/// Failures of one streak that enter `history::recent`: a longer streak is a
/// mistake or an outage, and says nothing about the usual rate.
constexpr size_t max_usual_streak = 3;

/// Number of busy nodes that are searched for a witness.
constexpr size_t max_searched_nodes = 16;

constexpr size_t max_failed_tasks = 10'000;

constexpr auto max_idle_record_age = std::chrono::hours{24};

} // namespace

failure_evidence::failure_evidence(size_t min_failures)
  : min_failures_(min_failures) {
  // nop
}

// -- modifiers ----------------------------------------------------------------

bool failure_evidence::failed(const failure& x, time_point now) {
  auto& own = touch(x.node, now);
  auto previous = std::exchange(own.failed_at, now).value_or(now);
  // If the task has no choice of nodes, there is nothing to compare.
  auto is_comparable = min_failures_ > 0 && x.able.size() > x.nodes;
  if (is_comparable) {
    auto& past = own.products[x.task.product];
    ++past.streak;
    past.failed_at = now;
  }
  auto is_retry = failed_on_.contains(x.task);
  auto is_bad_task = is_comparable && blame_task(x);
  if (is_comparable)
    refute(x, is_bad_task);
  end_witness(x.task, false);
  if (!is_comparable || is_bad_task
      || std::ranges::count(own.entries, x.task, &entry::task) > 0)
    return false;
  auto since = std::min<time_point>(previous, now - x.ran_for);
  if (auto found = find_witness(x, since, now)) {
    add(x, std::move(*found), now);
    return false;
  }
  return !is_retry && history_of(x.node, x.task.product).streak >= min_failures_
         && !fails_elsewhere(x, now);
}

bool failure_evidence::succeeded(const std::string& node, const task_id& task,
                                 time_point now) {
  auto& own = touch(node, now);
  auto& past = own.products[task.product];
  auto failures = std::min(std::exchange(past.streak, 0), max_usual_streak);
  auto shifted = (past.recent + 1U) << failures;
  past.recent = static_cast<uint16_t>((shifted - 1) << 1);
  past.succeeded_at = now;
  end_witness(task, true);
  if (!std::exchange(own.failed_at, std::nullopt))
    return false;
  clear(node);
  return true;
}

void failure_evidence::ended(const task_id& task, time_point now) {
  if (auto i = watched_.find(task); i != watched_.end())
    for (auto& node : i->second)
      update(node, now);
  end_witness(task, false);
}

void failure_evidence::update(const std::string& node, time_point now) {
  auto i = records_.find(node);
  if (i == records_.end() || i->second.entries.empty())
    return;
  auto& own = i->second;
  std::vector<duration> times;
  for (auto& x : own.entries)
    times.push_back(x.ran_for);
  std::ranges::sort(times);
  if (own.survivor
      && now - own.survivor->began >= 2 * times.back() + start_jitter)
    return clear(node);
  // Later work may share the mistake, and only take longer to run into it.
  auto of_earlier = 2 * times[times.size() / 2];
  auto of_later = 2 * (times.back() + start_jitter);
  for (auto& x : own.entries)
    if (auto& other = x.shown_by.attempt;
        other
        && now - other->began >= (other->is_earlier ? of_earlier : of_later))
      x.counts = true;
}

void failure_evidence::clear(const std::string& node) {
  if (auto i = records_.find(node); i != records_.end()) {
    i->second.entries.clear();
    recount(node, i->second);
  }
}

// -- properties ---------------------------------------------------------------

failure_evidence::summary
failure_evidence::summarize(const std::string& node) const {
  summary out;
  auto i = records_.find(node);
  if (i == records_.end())
    return out;
  out.needed = i->second.needed;
  out.able = i->second.able;
  for (auto& x : i->second.entries) {
    out.longest = std::max(out.longest, x.ran_for);
    out.last_failure = x.began + x.ran_for;
    if (!x.counts)
      continue;
    ++out.counted;
    out.why = x.why;
    out.witness = x.shown_by.node;
  }
  return out;
}

// -- witnesses ----------------------------------------------------------------

const failure_evidence::history&
failure_evidence::history_of(const std::string& node, uint32_t product) const {
  static const history none;
  auto i = records_.find(node);
  if (i == records_.end())
    return none;
  auto j = i->second.products.find(product);
  return j == i->second.products.end() ? none : j->second;
}

bool failure_evidence::blame_task(const failure& x) {
  auto [known, is_new] = failed_on_.try_emplace(x.task, x.node);
  if (known->second != x.node)
    known->second.clear();
  auto is_bad = known->second.empty();
  if (is_new)
    failed_order_.push_back(x.task);
  if (failed_order_.size() > max_failed_tasks) {
    failed_on_.erase(failed_order_.front());
    failed_order_.pop_front();
  }
  return is_bad;
}

void failure_evidence::refute(const failure& x, bool is_bad_task) {
  auto fails_all = history_of(x.node, x.task.product).streak >= min_failures_;
  auto is_refuted = [&](const entry& y) {
    auto& other = y.shown_by.attempt;
    return y.task.product == x.task.product
           && ((is_bad_task && y.task == x.task)
               || (fails_all && y.shown_by.node == x.node)
               || (other && (other->task == x.task || other->is_earlier)));
  };
  for (auto i = accused_.begin(); i != accused_.end();) {
    auto node = *i++; // `recount` may erase it.
    if (auto& other = records_.at(node);
        node != x.node && std::erase_if(other.entries, is_refuted) > 0)
      recount(node, other);
  }
}

bool failure_evidence::fails_elsewhere(const failure& x, time_point now) const {
  return std::ranges::any_of(x.able, [&](auto& node) {
    auto& past = history_of(node, x.task.product);
    return node != x.node && past.streak > 0
           && past.failed_at >= now - x.ran_for - failure_relevance;
  });
}

std::optional<failure_evidence::witness>
failure_evidence::find_witness(const failure& x, time_point since,
                               time_point now) const {
  std::vector<std::pair<size_t, const std::string*>> candidates;
  for (auto& node : x.able) {
    if (node == x.node)
      continue;
    auto& past = history_of(node, x.task.product);
    if (past.streak == 0 && past.succeeded_at && *past.succeeded_at >= since)
      return witness{node, std::nullopt};
    if (past.streak < min_failures_)
      candidates.emplace_back(past.streak, &node);
  }
  std::ranges::stable_sort(candidates, {}, [](auto& y) { return y.first; });
  auto takes_earlier = !fails_elsewhere(x, now);
  std::optional<witness> best;
  std::tuple<size_t, bool, time_point> best_order;
  size_t searched = 0;
  for (auto& [streak, node] : candidates) {
    auto attempts = x.running_on(*node);
    for (auto& y : attempts)
      if (std::tuple order{streak, y.is_earlier, y.began};
          (takes_earlier || !y.is_earlier) && (!best || order < best_order)) {
        best = witness{*node, y};
        best_order = order;
      }
    if (!attempts.empty() && ++searched == max_searched_nodes)
      break;
  }
  return best;
}

/// Where a product often fails between its successes, a short streak is chance.
size_t failure_evidence::failures_needed(const failure& x) const {
  size_t nodes = 0;
  size_t failures = 0;
  for (auto& node : x.able)
    if (auto& past = history_of(node, x.task.product); past.succeeded_at) {
      ++nodes;
      failures += static_cast<size_t>(std::popcount(past.recent));
    }
  return min_failures_ + (nodes == 0 ? 0 : failures / nodes);
}

void failure_evidence::add(const failure& x, witness shown_by, time_point now) {
  auto& own = records_.at(x.node);
  auto& all = own.entries;
  if (all.size() >= min_failures_ + max_extra_failures) {
    auto open = std::ranges::find(all, false, &entry::counts);
    all.erase(open == all.end() ? all.begin() : open);
  }
  auto has_succeeded = !shown_by.attempt;
  if (!has_succeeded)
    watched_[shown_by.attempt->task].insert(x.node);
  all.push_back({x.task, now - x.ran_for, x.ran_for, x.why, std::move(shown_by),
                 has_succeeded});
  own.needed = failures_needed(x);
  own.able = x.able.size();
  recount(x.node, own);
  if (all.size() < own.needed)
    return;
  // Older attempts may have begun before the node broke.
  for (auto& y : x.running_on(x.node))
    if (!y.is_earlier && y.began >= all.front().began - start_jitter / 2
        && (!own.survivor || y.began < own.survivor->began))
      own.survivor = y;
  if (own.survivor)
    watched_[own.survivor->task].insert(x.node);
}

void failure_evidence::end_witness(const task_id& task, bool has_succeeded) {
  auto nodes = watched_.extract(task);
  if (nodes.empty())
    return;
  auto is_shown = [&](const entry& x) {
    return x.shown_by.attempt && x.shown_by.attempt->task == task;
  };
  for (auto& node : nodes.mapped()) {
    auto i = records_.find(node);
    if (i == records_.end())
      continue;
    auto& own = i->second;
    if (own.survivor && own.survivor->task == task)
      own.survivor.reset();
    for (auto& x : own.entries)
      if (has_succeeded && is_shown(x))
        x.counts = true;
    std::erase_if(own.entries,
                  [&](auto& x) { return is_shown(x) && !x.counts; });
    recount(node, own);
  }
}

// -- records ------------------------------------------------------------------

void failure_evidence::recount(const std::string& node, record& x) {
  if (x.entries.empty()) {
    x.survivor.reset();
    accused_.erase(node);
  } else {
    accused_.insert(node);
  }
  if (x.entries.empty() || x.entries.size() < x.needed)
    suspects_.erase(node);
  else
    suspects_.insert(node);
}

failure_evidence::record& failure_evidence::touch(const std::string& node,
                                                  time_point now) {
  if (now >= next_pruning_) {
    next_pruning_ = now + max_idle_record_age;
    std::erase_if(records_, [&](auto& x) {
      return x.second.entries.empty()
             && now - x.second.seen_at > max_idle_record_age;
    });
  }
  auto& own = records_[node];
  own.seen_at = now;
  return own;
}

} // namespace coppice
