// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/lease_book.hpp"

#include "runtime/invariant.hpp"
#include "runtime/lease/lease_rules.hpp"

#include <algorithm>
#include <limits>

namespace coppice {

namespace {

using std::chrono::nanoseconds;

/// Upper bound for all timeouts, so that sums do not overflow.
constexpr auto max_lease_book_timeout = std::chrono::hours{24 * 365 * 50};

constexpr auto never = nanoseconds::max();

nanoseconds clamp_lease_timeout(std::chrono::milliseconds x) {
  return std::clamp<std::chrono::milliseconds>(x, std::chrono::milliseconds{0},
                                               max_lease_book_timeout);
}

bool same_stages(const google::protobuf::RepeatedPtrField<proto::Stage>& xs,
                 const google::protobuf::RepeatedPtrField<proto::Stage>& ys) {
  auto same = [](const proto::Stage& x, const proto::Stage& y) {
    return x.percent() == y.percent() && x.weight() == y.weight()
           && x.name() == y.name() && same_stages(x.stages(), y.stages());
  };
  return std::equal(xs.begin(), xs.end(), ys.begin(), ys.end(), same);
}

/// Returns whether *x* and *y* are equal, apart from their times.
bool same_progress(const proto::Progress& x, const proto::Progress& y) {
  return x.percent() == y.percent() && x.message() == y.message()
         && same_stages(x.stages(), y.stages());
}

} // namespace

lease_book::lease_book(lease_limits limits) : limits_(limits) {
  COPPICE_ASSERT(limits.lease.count() > 0 && limits.tick.count() > 0);
}

// -- modifiers ----------------------------------------------------------------

void lease_book::grant(const attempt_key& key, const worker_key& worker,
                       const clocks& limits,
                       std::chrono::milliseconds total_left, time_point now) {
  erase(key);
  auto at = to_book(now);
  auto& x = entries_[key];
  join(key, x, worker, at);
  set_clocks(x, limits, total_left, at);
  x.changed = at;
  x.wake = next_deadline(x).at;
  wakes_.emplace_hint(wakes_.end(), x.wake, key);
}

void lease_book::adopt(const attempt_key& key, const worker_key& worker,
                       const clocks& limits,
                       std::chrono::milliseconds total_left, time_point now) {
  grant(key, worker, limits, total_left, now);
  entries_.at(key).facts.adopted = true;
}

void lease_book::change_limits(const attempt_key& key, clocks limits,
                               std::chrono::milliseconds total_left,
                               time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end() || i->second.facts.stopping || i->second.facts.ended)
    return;
  auto& x = i->second;
  auto at = to_book(now);
  // The stop timeout cannot change, because the worker uses the spec that the
  // attempt started with.
  limits.stop = x.facts.limits.stop;
  if (limits.stall != x.facts.limits.stall)
    x.changed = at;
  set_clocks(x, limits, total_left, at);
  schedule(key, x);
}

bool lease_book::hand_over(const attempt_key& key, const worker_key& to,
                           time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return false;
  auto& x = i->second;
  if (x.facts.ended || x.facts.worker.node != to.node || to < x.facts.worker)
    return false;
  if (x.facts.worker == to)
    return true;
  leave(key, x);
  join(key, x, to, to_book(now));
  x.facts.started = true;
  schedule(key, x);
  return true;
}

void lease_book::restarting(const std::string& node, bool is_restarting,
                            time_point now) {
  auto at = to_book(now);
  for (auto i = nodes_.lower_bound({node, 0});
       i != nodes_.end() && i->first.node == node; ++i) {
    auto& x = i->second;
    if (std::exchange(x.is_restarting, is_restarting) == is_restarting)
      continue;
    x.excused = is_restarting ? at + clamp_lease_timeout(limits_.restart)
                              : std::min(x.excused, at);
    for (auto& key : x.attempts)
      schedule(key, entries_.at(key));
  }
}

bool lease_book::erase(const attempt_key& key) {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return false;
  auto& x = i->second;
  wakes_.erase({x.wake, key});
  leave(key, x);
  entries_.erase(i);
  return true;
}

void lease_book::heard(const worker_key& worker, time_point now) {
  // A node that holds nothing has nothing to renew.
  auto i = nodes_.find(worker);
  if (i == nodes_.end())
    return;
  auto at = std::max(i->second.heard, to_book(now));
  auto before = std::exchange(i->second.heard, at);
  if (at - before < clamp_lease_timeout(limits_.lease))
    return;
  // A node's silence does not count towards the stall timeout.
  for (auto& key : i->second.attempts) {
    auto& x = entries_.at(key);
    x.changed += at - std::max(before, x.changed);
  }
}

void lease_book::started(const attempt_key& key, int64_t started_ms,
                         time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return;
  auto& x = i->second;
  x.facts.started_ms = started_ms;
  if (!std::exchange(x.facts.started, true))
    x.changed = to_book(now);
}

void lease_book::running(const attempt_key& key,
                         std::chrono::milliseconds so_far, time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end() || i->second.running_since)
    return;
  auto& x = i->second;
  x.running_since = to_book(now) - clamp_lease_timeout(so_far);
  if (x.facts.limits.attempt.count() > 0)
    schedule(key, x);
}

bool lease_book::progress(const attempt_key& key, proto::Progress x,
                          time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end() || same_progress(i->second.facts.progress, x))
    return false;
  i->second.facts.progress = std::move(x);
  i->second.changed = to_book(now);
  return true;
}

void lease_book::transfers(const attempt_key& key, const std::string& what,
                           time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end() || i->second.facts.transfer == what)
    return;
  auto& x = i->second;
  x.facts.transfer = what;
  x.changed = to_book(now);
  if (x.facts.stopping)
    x.grace
      = std::max(x.grace, x.changed + clamp_lease_timeout(limits_.stop_grace));
}

void lease_book::used_token(const attempt_key& key) {
  if (auto i = entries_.find(key); i != entries_.end())
    i->second.facts.has_used_token = true;
}

void lease_book::details(const attempt_key& key,
                         const proto::AttemptReport& x) {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return;
  auto& facts = i->second.facts;
  if (x.has_output())
    facts.output = x.output();
  if (x.has_resumed_bytes())
    facts.resumed_bytes = x.resumed_bytes();
  facts.checkpoint_refused = x.checkpoint_refused();
  facts.checkpoint_upload = x.checkpoint_upload();
  facts.drain_wait = x.drain_wait();
  facts.written_ms = x.written_ms();
  facts.peak_bytes = x.peak_memory_bytes();
  if (x.has_usage())
    facts.usage = x.usage();
  // Record the baseline for the estimated end. A resumed command jumps from 0
  // to where it was, so 0 is not used.
  if (auto& y = x.progress(); y.percent() > 0
                              && (facts.first_progress_ms == 0
                                  || y.percent() < facts.progress.percent())) {
    facts.first_percent = y.percent();
    facts.first_progress_ms = y.changed_ms();
  }
}

bool lease_book::stopping(const attempt_key& key, proto::Reason reason,
                          time_point now) {
  auto i = entries_.find(key);
  if (i == entries_.end() || i->second.facts.stopping || i->second.facts.ended)
    return false;
  auto& x = i->second;
  x.facts.stopping = reason;
  x.grace = to_book(now) + grace_of(x);
  if (reason == proto::RANK_STOPPED) {
    x.facts.patience = limits_.lease;
    x.grace
      = std::max(x.grace, to_book(now) + clamp_lease_timeout(limits_.lease));
  }
  // The grace period may end before the deadline that is currently scheduled.
  schedule(key, x);
  return true;
}

void lease_book::end(const attempt_key& key) {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return;
  i->second.facts.ended = true;
  schedule(key, i->second);
}

void lease_book::lose_patience(const attempt_key& key,
                               std::chrono::milliseconds silent) {
  if (auto i = entries_.find(key); i != entries_.end())
    i->second.facts.patience = silent;
  end(key);
}

std::vector<attempt_key> lease_book::node_gone(const worker_key& worker) {
  auto result = held_by(worker);
  for (auto& key : result)
    erase(key);
  return result;
}

std::vector<lease_book::expiry> lease_book::tick(time_point now) {
  COPPICE_ASSERT(wakes_.size() <= entries_.size()
                 && nodes_.size() <= entries_.size());
  now_ = to_book(now);
  ticked_ = std::max(ticked_.value_or(now), now);
  std::vector<expiry> result;
  while (!wakes_.empty() && wakes_.begin()->first <= now_) {
    auto key = wakes_.begin()->second;
    auto& x = entries_.at(key);
    auto next = next_deadline(x);
    if (next.at <= now_)
      result.push_back(expire(key, x, next));
    else
      schedule(key, x); // The deadline has moved since it was scheduled.
  }
  return result;
}

// -- properties ---------------------------------------------------------------

const lease_book::held* lease_book::find(const attempt_key& key) const {
  auto i = entries_.find(key);
  return i == entries_.end() ? nullptr : &i->second.facts;
}

bool lease_book::overdue(const attempt_key& key) const {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return false;
  auto& x = i->second;
  return !x.facts.started && !x.facts.ended
         && x.node->second.heard
              >= x.granted + clamp_lease_timeout(limits_.lease) / 2;
}

std::optional<std::chrono::milliseconds>
lease_book::silence_of(const attempt_key& key) const {
  auto i = entries_.find(key);
  if (i == entries_.end())
    return std::nullopt;
  auto& x = i->second;
  auto length = now_ - silent_since(x);
  if (!x.facts.limits.is_patient || x.facts.ended || x.facts.stopping
      || length < clamp_lease_timeout(limits_.lease))
    return std::nullopt;
  return std::chrono::floor<std::chrono::milliseconds>(length);
}

std::vector<attempt_key> lease_book::silent() const {
  std::vector<attempt_key> out;
  for (auto& [worker, node] : nodes_)
    if (now_ - node.heard >= clamp_lease_timeout(limits_.lease))
      for (auto& key : node.attempts)
        if (silence_of(key))
          out.push_back(key);
  return out;
}

std::optional<std::chrono::milliseconds>
lease_book::time_left(const attempt_key& key, time_point now) const {
  auto i = entries_.find(key);
  auto end = i == entries_.end()
               ? never
               : std::min(i->second.total, end_of_attempt(i->second));
  if (end == never)
    return std::nullopt;
  return std::chrono::duration_cast<std::chrono::milliseconds>(end
                                                               - to_book(now));
}

std::vector<attempt_key> lease_book::unsaved() const {
  return select([](auto& x) { return !x.checkpoint_refused.empty(); });
}

std::vector<attempt_key>
lease_book::select(const std::function<bool(const held&)>& f) const {
  std::vector<attempt_key> out;
  for (auto& [key, x] : entries_)
    if (f(x.facts))
      out.push_back(key);
  std::sort(out.begin(), out.end());
  return out;
}

std::vector<attempt_key> lease_book::held_by(const worker_key& worker) const {
  auto i = nodes_.find(worker);
  if (i == nodes_.end())
    return {};
  return {i->second.attempts.begin(), i->second.attempts.end()};
}

std::vector<worker_key>
lease_book::holders_before(const worker_key& worker) const {
  std::vector<worker_key> out;
  for (auto i = nodes_.lower_bound({worker.node, 0});
       i != nodes_.end() && i->first < worker; ++i)
    out.push_back(i->first);
  return out;
}

std::vector<attempt_key> lease_book::held_between(const task_id& first,
                                                  const task_id& last) const {
  std::vector<attempt_key> out;
  for (auto& [worker, node] : nodes_) {
    auto i = node.attempts.lower_bound({first, 0});
    for (; i != node.attempts.end() && i->task <= last; ++i)
      out.push_back(*i);
  }
  return out;
}

size_t lease_book::count(const worker_key& worker) const {
  auto i = nodes_.find(worker);
  return i == nodes_.end() ? 0 : i->second.attempts.size();
}

size_t lease_book::size() const {
  return entries_.size();
}

// -- holders ------------------------------------------------------------------

void lease_book::join(const attempt_key& key, entry& x,
                      const worker_key& worker, book_time at) {
  x.node = nodes_.try_emplace(worker, node_state{at, {}}).first;
  auto& attempts = x.node->second.attempts;
  x.in_node = attempts.insert(attempts.end(), key); // Ids mostly ascend.
  x.facts.worker = worker;
  x.granted = at;
}

void lease_book::leave(const attempt_key& key, entry& x) {
  COPPICE_ASSERT(*x.in_node == key);
  x.node->second.attempts.erase(x.in_node);
  if (x.node->second.attempts.empty())
    nodes_.erase(x.node);
}

// -- time ---------------------------------------------------------------------

lease_book::book_time lease_book::to_book(time_point now) const {
  if (!ticked_ || now <= *ticked_)
    return now_;
  // Count at most two ticks: the rest of a long gap means that this process was
  // delayed, not the workers.
  auto passed = std::min<nanoseconds>(now - *ticked_, 2 * limits_.tick);
  return now_ + passed;
}

void lease_book::set_clocks(entry& x, const clocks& limits,
                            std::chrono::milliseconds total_left,
                            book_time at) const {
  x.facts.limits = limits;
  auto& is_patient = x.facts.limits.is_patient;
  is_patient = is_patient && limits_.patience > limits_.lease;
  x.facts.patience
    = is_patient ? limits_.patience : std::max(limits_.lease, limits.no_answer);
  x.total
    = limits.total.count() > 0 ? at + clamp_lease_timeout(total_left) : never;
}

lease_book::book_time lease_book::silent_since(const entry& x) {
  return std::max({x.node->second.heard, x.node->second.excused, x.granted});
}

lease_book::book_time lease_book::grace_of(const entry& x) const {
  return clamp_lease_timeout(limits_.stop_grace)
         + clamp_lease_timeout(x.facts.limits.stop);
}

lease_book::book_time lease_book::end_of_attempt(const entry& x) {
  auto limit = x.facts.limits.attempt;
  return x.running_since && limit.count() > 0
           ? *x.running_since + clamp_lease_timeout(limit)
           : never;
}

lease_book::deadline lease_book::next_deadline(const entry& x) const {
  if (x.facts.ended)
    return {never, proto::REASON_UNSPECIFIED};
  auto& limits = x.facts.limits;
  // The gang needs to know whether this node was lost, and has no more work
  // that would be worth patience.
  if (auto lost_at = silent_since(x) + clamp_lease_timeout(limits_.lease);
      x.facts.stopping == proto::RANK_STOPPED && lost_at <= x.grace)
    return {lost_at, proto::LEASE_EXPIRED};
  if (x.facts.stopping)
    return {x.grace, *x.facts.stopping};
  deadline result{silent_since(x) + clamp_lease_timeout(x.facts.patience),
                  proto::LEASE_EXPIRED};
  auto stalls = (x.facts.transfer.empty() ? x.changed : now_)
                + clamp_lease_timeout(limits.stall);
  // An attempt stalls only if its worker still reports after the deadline.
  // Until then, each tick checks again.
  if (x.node->second.heard < stalls)
    stalls = std::max(stalls, now_ + book_time{1});
  if (limits.stall.count() > 0 && stalls < result.at)
    result = {stalls, proto::STALLED};
  if (auto end = end_of_attempt(x);
      end < result.at && client_of(x.facts.worker.node))
    result = {end, proto::ATTEMPT_TIMEOUT};
  // On a tie, prefer the total timeout, which allows no retry.
  if (x.total <= result.at)
    result = {x.total, proto::TOTAL_TIMEOUT};
  return result;
}

void lease_book::schedule(const attempt_key& key, entry& x) {
  // Each attempt that has not ended is in `wakes_`, or it would never expire.
  COPPICE_ASSERT(x.facts.ended || wakes_.contains({x.wake, key}));
  wakes_.erase({x.wake, key});
  x.wake = next_deadline(x).at;
  if (!x.facts.ended)
    wakes_.emplace(x.wake, key);
}

lease_book::expiry lease_book::expire(const attempt_key& key, entry& x,
                                      const deadline& passed) {
  auto& facts = x.facts;
  auto reason = passed.reason;
  COPPICE_ASSERT(!facts.ended);
  facts.ended = facts.stopping || reason == proto::LEASE_EXPIRED;
  if (!facts.ended) {
    facts.stopping = reason;
    x.grace = now_ + grace_of(x);
  }
  schedule(key, x);
  return {key, facts.worker, reason, facts.ended};
}

} // namespace coppice
