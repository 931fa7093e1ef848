// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the TASK_TRACKER.

#include "actors/state_report.hpp"
#include "actors/tasks/task_tracker.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace coppice {

std::string inspect_state(const task_tracker_state& x) {
  state_report out;
  out.line(fmt::format("{} leases", x.book.size()));
  auto keys = x.book.select([](auto&) { return true; });
  std::ranges::sort(keys);
  out.list("attempts", keys, [&](const attempt_key& key) {
    auto& lease = *x.book.find(key);
    return fmt::format("{}, attempt {}: {} on {}, {:.0f}%", to_string(key.task),
                       key.attempt,
                       lease.ended      ? "ended"
                       : lease.stopping ? "stopping"
                       : lease.started  ? "running"
                                        : "leased",
                       lease.worker.node, lease.progress.percent());
  });
  out.list("attempts on silent nodes", x.book.silent(),
           [](const attempt_key& key) { return to_string(key.task); });
  out.list("connected workers", x.workers,
           [](auto& worker) { return worker.first; });
  out.line(fmt::format("changes in progress: {}",
                       x.changes.requests.size() + x.changes.proposed.size()));
  return out.text();
}

} // namespace coppice
