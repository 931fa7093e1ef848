// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/move_book.hpp"

#include "planning/passing_rights.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Minimum time between preemption plans. Each plan reads all leases, so the
/// interval grows with their number.
constexpr int64_t plan_interval_ms = 1'000;
constexpr size_t leases_per_interval_ms = 10;

/// A younger attempt is not preempted: it may soon end by itself, or may not be
/// able to save a checkpoint yet.
constexpr int64_t min_run_before_preemption_ms = 5'000;

/// If a preempted attempt overruns its stop timeout by this much, another
/// attempt is preempted instead.
constexpr int64_t preemption_grace_ms = 30'000;

/// An attempt that overruns its stop timeout by this much can be preempted
/// again, since its node may have restarted and lost the request.
constexpr int64_t preemption_retry_ms = 120'000;

} // namespace

std::vector<movable>
move_book::find(const table_view& view, const lease_book& leases,
                const std::map<uint32_t, resources>& classes, int64_t now_ms) {
  if (now_ms < next_plan_ms_)
    return {};
  next_plan_ms_
    = now_ms
      + std::max(plan_interval_ms,
                 static_cast<int64_t>(leases.size() / leases_per_interval_ms));
  // After a preempted attempt has ended, one plan gets no new victims: another
  // shard may have used the freed resources without having updated its demand
  // yet. That plan still protects the workers of a task that waits for more.
  auto is_settling
    = std::erase_if(told_, [&](auto& x) { return !leases.find(x.first); }) > 0;
  std::vector<movable> out;
  for (auto& live : get_all_live(view)) {
    attempt_key key{live.id, live.attempt};
    auto row = get_task(view, live.id).value_or(proto::TaskRow{});
    auto size = classes.find(row.task_class());
    auto* lease = leases.find(key);
    if (size == classes.end() || !lease || leases.silence_of(key))
      continue;
    if (auto x = weigh(view, key, row, *lease, now_ms);
        x && (x->is_leaving || !is_settling))
      out.emplace_back(std::move(*x)).size = size->second;
  }
  return out;
}

std::optional<movable>
move_book::weigh(const table_view& view, const attempt_key& key,
                 const proto::TaskRow& row, const lease_book::held& lease,
                 int64_t now_ms) {
  movable out{key,
              lease.worker,
              {},
              row.priority(),
              now_ms - row.leased_ms(),
              lease.stopping.has_value()};
  if (!lease.started || out.lost_work_ms < min_run_before_preemption_ms
      || row.stays() || !lease.checkpoint_refused.empty())
    return std::nullopt;
  auto spec = specs_.read(view, key.task).value_or(proto::TaskSpec{});
  // See sdk/python/coppice/_calls/pool_process.py.
  if (lease.progress.message() == "idle")
    out.idle_in_pool = python_pool_in(spec);
  if (resumes(spec.exec())) {
    auto since_write = now_ms + row.changed_shift_ms() - lease.written_ms;
    out.lost_work_ms
      = saves_when_stopped(spec)
          ? 0
          : std::clamp<int64_t>(since_write, 0, out.lost_work_ms);
  } else if (get_checkpoint(view, key.task)) {
    out.lost_work_ms
      = 1; // No work is lost, but its next checkpoint may be far off.
  }
  auto told = told_.find(key);
  if (told == told_.end())
    return out;
  auto late
    = now_ms - told->second - to_milliseconds(spec.timeouts().stop()).count();
  out.is_leaving |= late < preemption_grace_ms || !lease.transfer.empty();
  if (!out.is_leaving && late < preemption_retry_ms)
    return std::nullopt;
  return out;
}

} // namespace coppice
