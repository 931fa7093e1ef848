// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_places.hpp"

#include <utility>

namespace coppice {

std::vector<run_places::limit> run_places::limits_of(const std::string& trigger,
                                                     limit flow) {
  std::vector<limit> out;
  if (!trigger.empty())
    out.push_back({"@" + trigger, 1});
  if (flow.most > 0)
    out.push_back(std::move(flow));
  return out;
}

void run_places::enqueue_run(const limit& x, const task_id& run) {
  auto& own = lines_[x.of];
  own.all.insert(run);
  if (!own.active.contains(run))
    own.waiting[x.most].insert(run);
}

void run_places::take(const limit& x, const task_id& run) {
  step_aside(x, run);
  lines_[x.of].active.insert(run);
}

void run_places::step_aside(const limit& x, const task_id& run) {
  auto& own = lines_[x.of];
  own.all.insert(run);
  own.active.erase(run);
  auto& waiting = own.waiting[x.most];
  waiting.erase(run);
  if (waiting.empty())
    own.waiting.erase(x.most);
}

void run_places::leave(const limit& x, const task_id& run) {
  step_aside(x, run);
  auto& all = lines_[x.of].all;
  all.erase(run);
  if (all.empty())
    lines_.erase(x.of);
}

bool run_places::has_place(const limit& x, const task_id& run) const {
  return line_of(x).active.contains(run);
}

std::optional<task_id> run_places::next(const limit& x) const {
  auto& own = line_of(x);
  std::optional<task_id> out;
  for (auto& [most, waiting] : own.waiting)
    if (own.active.size() < most && (!out || *waiting.begin() < *out))
      out = *waiting.begin();
  return out;
}

const run_places::line& run_places::line_of(const limit& x) const {
  static const line none;
  auto found = lines_.find(x.of);
  return found == lines_.end() ? none : found->second;
}

} // namespace coppice
