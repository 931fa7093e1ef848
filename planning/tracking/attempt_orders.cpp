// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/attempt_orders.hpp"

#include "runtime/task/attempt_ref.hpp"

namespace coppice {

void attempt_orders::add_limit(const proto::TimeLimit& x) {
  limits_[to_attempt_key(x.ref())] = {x};
}

void attempt_orders::confirm(const proto::TimeLimit& x) {
  auto i = limits_.find(to_attempt_key(x.ref()));
  if (i == limits_.end() || x.change() < i->second.limit.change())
    return;
  if (x.is_too_late())
    i->second = {x, time_point::max()};
  else
    limits_.erase(i);
}

attempt_orders::delivery
attempt_orders::delivery_of(const lease_book& book,
                            const std::vector<attempt_key>& keys) const {
  delivery out;
  for (auto& key : keys) {
    auto* held = book.find(key);
    auto i = limits_.find(key);
    if (!held)
      continue;
    if (held->stopping || (i != limits_.end() && i->second.limit.is_too_late()))
      out.is_too_late = true;
    else if (i != limits_.end())
      out.unconfirmed_nodes.insert(held->worker.node);
  }
  return out;
}

std::map<worker_key, proto::StopAttempts>
attempt_orders::take_due(const lease_book& book, time_point now) {
  auto has_ended = [&](auto& x) { return book.find(x.first) == nullptr; };
  std::erase_if(limits_, has_ended);
  std::erase_if(restarts_, has_ended);
  std::map<worker_key, proto::StopAttempts> out;
  for (auto& [key, x] : limits_)
    if (now >= x.due_at) {
      x.due_at = now + limit_interval;
      *out[book.find(key)->worker].add_limits() = x.limit;
    }
  for (auto& [key, due_at] : restarts_)
    // A worker ignores the order until the command runs.
    if (auto* held = book.find(key); now >= due_at && held->started_ms != 0) {
      due_at = now + restart_interval;
      out[held->worker].set_reason(proto::PREEMPTED);
      assign_ref(*out[held->worker].add_refs(), key);
    }
  return out;
}

std::vector<std::string> attempt_orders::explain(const lease_book& book,
                                                 const attempt_key& key) const {
  std::vector<std::string> out;
  for (auto& node : delivery_of(book, {key}).unconfirmed_nodes)
    out.push_back("node " + node
                  + " has not confirmed its new time limit or excludes");
  auto* held = book.find(key);
  if (!held || held->stopping || !is_restarting(key))
    return out;
  out.emplace_back(
    "its restart for 'change --now' waits until the command has saved a "
    "checkpoint; to restart it without one, cancel and retry it");
  if (!held->checkpoint_refused.empty())
    out.push_back("its last checkpoint was not saved: "
                  + held->checkpoint_refused);
  return out;
}

} // namespace coppice
