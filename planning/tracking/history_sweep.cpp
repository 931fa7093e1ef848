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

/// Time between walks for unused classes. A class is thus deleted at least this
/// long after its last use.
constexpr auto classes_interval = std::chrono::hours{1};

} // namespace

history_sweep::history_sweep(const history_limits& limits, time_point now)
  : limits_(limits),
    tasks_(limits),
    due_at_(now + history_pause(limits.keep)),
    classes_due_at_(now + classes_interval) {}

void history_sweep::set_products(const limits_by_product& xs, time_point now) {
  limits_.set_products(xs);
  tasks_.set_limits(limits_);
  due_at_ = std::min(due_at_, now + history_pause(limits_.shortest()));
}

void history_sweep::postpone(time_point now) {
  due_at_ = std::max(due_at_, now);
}

history_sweep::step history_sweep::next(const table_view& view, moment at) {
  auto found = tasks_.step(view, at.state_ms, at.now - due_at_);
  proto::ForgetCommand command;
  command.set_keep_ms(limits_.keep.count());
  command.set_keep_firings(get_format(view) >= triggers_format);
  command.set_keep_summaries(get_format(view) >= scripts_format);
  for (auto& id : found.due) {
    assign_ref(*command.add_ids(), id);
    if (auto own = limits_.of_successes.find(id.product);
        own != limits_.of_successes.end())
      (*command.mutable_success_keep_ms())[id.product] = own->second.count();
  }
  step out{{}, add_firings(view, at, command) || !found.finished};
  out.has_more |= add_classes(view, at, command);
  if (!out.has_more)
    due_at_ = at.now + history_pause(limits_.shortest());
  is_proposing_
    = command.ids_size() + command.keys_size() + command.classes_size() > 0;
  if (is_proposing_)
    out.command = std::move(command);
  return out;
}

void history_sweep::on_failure(time_point now) {
  is_proposing_ = false;
  tasks_.restart();
  classes_ = class_walk{};
  unused_classes_.clear();
  due_at_ = now + history_pause(limits_.shortest());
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

bool history_sweep::add_classes(const table_view& view, moment at,
                                proto::ForgetCommand& out) {
  if (at.now >= classes_due_at_ && unused_classes_.empty()
      && get_format(view) >= lasting_changes_format) {
    auto found = classes_.step(view, at.wall_ms);
    if (!found)
      return true;
    unused_classes_ = std::move(*found);
    classes_due_at_ = at.now + classes_interval;
  }
  for (size_t n = 0; n < limits_.max_ids && !unused_classes_.empty(); ++n) {
    out.add_classes(unused_classes_.back());
    unused_classes_.pop_back();
  }
  return !unused_classes_.empty();
}

} // namespace coppice
