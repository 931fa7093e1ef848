// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/due_dates.hpp"

#include "runtime/task/attempt_ref.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice {

namespace {

/// How far clocks drift apart without anybody setting them.
constexpr int64_t clock_slack_ms = 1'000;

} // namespace

proto::WakeCommand due_dates::next(const table_view& view, moment now) {
  auto shift_ms = now.wall_ms - now.state_ms;
  if (!shift_ms_ || std::abs(shift_ms - *shift_ms_) > clock_slack_ms) {
    shift_ms_ = shift_ms;
    position_ = due_task{};
  }
  proto::WakeCommand out;
  if (is_proposing_)
    return out;
  for (auto& x : get_due(view, now.state_ms, max_tasks))
    assign_ref(*out.add_ids(), x.id);
  if (out.ids().empty())
    add_moved(view, now, out);
  is_proposing_ = !out.ids().empty();
  return out;
}

void due_dates::add_moved(const table_view& view, moment now,
                          proto::WakeCommand& out) {
  if (!position_)
    return;
  auto rows = get_due_after(view, *position_, max_tasks);
  for (auto& x : rows) {
    auto row = get_task(view, x.id);
    if (!row || row->not_before_ms() == 0)
      continue;
    auto due_ms
      = now.state_ms + std::max<int64_t>(0, row->not_before_ms() - now.wall_ms);
    if (std::abs(due_ms - x.due_ms) > clock_slack_ms)
      assign_ref(*out.add_ids(), x.id);
  }
  position_
    = rows.size() < max_tasks ? std::nullopt : std::optional{rows.back()};
}

} // namespace coppice
