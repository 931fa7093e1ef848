// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/history_sweep.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/formats.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Time between walks over the keys of triggers, which expire day by day.
constexpr auto firings_interval = std::chrono::hours{1};

} // namespace

history_sweep::history_sweep(const history_limits& limits, time_point now)
  : limits_(limits),
    tasks_(limits),
    due_at_(now + history_pause(limits.keep)) {}

void history_sweep::postpone(time_point now) {
  due_at_ = std::max(due_at_, now);
}

history_sweep::step history_sweep::next(const table_view& view, moment at) {
  auto found = tasks_.step(view, at.state_ms, at.now - due_at_);
  proto::ForgetCommand command;
  command.set_keep_ms(limits_.keep.count());
  command.set_keep_firings(get_format(view) >= triggers_format);
  command.set_keep_summaries(get_format(view) >= scripts_format);
  for (auto& id : found.due)
    assign_ref(*command.add_ids(), id);
  step out{{}, add_firings(view, at, command) || !found.finished};
  if (!out.has_more)
    due_at_ = at.now + history_pause(limits_.keep);
  is_proposing_ = command.ids_size() + command.keys_size() > 0;
  if (is_proposing_)
    out.command = std::move(command);
  return out;
}

void history_sweep::on_failure(time_point now) {
  is_proposing_ = false;
  tasks_.restart();
  due_at_ = now + history_pause(limits_.keep);
}

bool history_sweep::add_firings(const table_view& view, moment at,
                                proto::ForgetCommand& out) {
  if (at.now < firings_due_at_ || get_format(view) < triggers_format)
    return false;
  auto before_ms = at.wall_ms - limits_.firings.count();
  auto found = firings_.next(view, std::max<int64_t>(before_ms / 1'000, 0));
  for (auto& x : found.due)
    *out.add_keys() = std::move(x);
  if (found.finished)
    firings_due_at_ = at.now + firings_interval;
  return !found.finished;
}

} // namespace coppice
