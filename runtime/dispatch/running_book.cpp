// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/running_book.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

void running_book::pulled(const worker_key& worker,
                          std::optional<running_report> report,
                          assignment_progress progress) {
  if (report) {
    max_stop_timeout_ = std::max(max_stop_timeout_, report->stop_timeout);
    workers_[worker].report = std::move(*report);
  }
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  for (auto& y : x.picks)
    if (y.is_granted && !y.assignment)
      y.assignment = progress.sent;
  std::erase_if(x.picks, [&](const pick& y) {
    return y.assignment
           && (*y.assignment <= progress.seen
               || std::ranges::count(x.report.attempts, y.attempt.task,
                                     &running_attempt::task)
                    > 0);
  });
}

void running_book::picked(const worker_key& worker, const running_attempt& x) {
  if (auto i = workers_.find(worker); i != workers_.end())
    i->second.picks.push_back({x});
}

void running_book::settled(const worker_key& worker, const task_id& id,
                           bool granted) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& picks = i->second.picks;
  auto found = std::ranges::find_if(
    picks, [&](auto& x) { return !x.is_granted && x.attempt.task == id; });
  if (found == picks.end())
    return;
  if (granted)
    found->is_granted = true;
  else
    picks.erase(found);
}

void running_book::forget(const worker_key& worker) {
  workers_.erase(worker);
}

std::vector<running_attempt>
running_book::attempts_on(const worker_key& worker) const {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return {};
  auto out = i->second.report.attempts;
  for (auto& x : i->second.picks)
    out.push_back(x.attempt);
  return out;
}

bool running_book::knows(const worker_key& worker) const {
  return workers_.contains(worker);
}

std::chrono::milliseconds
running_book::stop_timeout_on(const worker_key& worker) const {
  auto i = workers_.find(worker);
  return i == workers_.end() ? max_stop_timeout_
                             : i->second.report.stop_timeout;
}

} // namespace coppice
