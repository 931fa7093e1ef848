// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/history_sweep.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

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
  products_ = xs;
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
  command.set_keep_firings(true);
  command.set_keep_summaries(true);
  for (auto& id : found.due) {
    assign_ref(*command.add_ids(), id);
    if (auto own = limits_.of_successes.find(id.product);
        own != limits_.of_successes.end())
      (*command.mutable_success_keep_ms())[id.product] = own->second.count();
  }
  add_results(view, found, at, command);
  step out{{}, add_firings(view, at, command) || !found.finished};
  out.has_more |= add_classes(view, at, command);
  if (!out.has_more) {
    // Each walk reads the kept tasks again, so many of them make walks rarer.
    std::chrono::milliseconds delay{0};
    for (auto& [product, x] : kept_)
      delay += std::chrono::milliseconds{x.tasks};
    due_at_ = at.now + history_pause(limits_.shortest())
              + std::min(delay, limits_.shortest() / 10);
  }
  is_proposing_ = command.ids_size() + command.keys_size()
                    + command.classes_size() + command.expired_keys_size()
                  > 0;
  if (is_proposing_)
    out.command = std::move(command);
  return out;
}

void history_sweep::on_failure(time_point now) {
  is_proposing_ = false;
  tasks_.restart();
  kept_.clear();
  classes_ = class_walk{};
  unused_classes_.clear();
  due_at_ = now + history_pause(limits_.shortest());
}

bool history_sweep::take_store_query(time_point now) {
  if (kept_.empty() || now < store_due_at_ || is_proposing_
      || tasks_.has_begun())
    return false;
  store_due_at_ = now + history_pause(limits_.shortest());
  return true;
}

void history_sweep::on_store(const table_view& view, const store_usage_info& x,
                             moment at) {
  // A quota must begin with the oldest task.
  if (is_proposing_ || tasks_.has_begun())
    return;
  auto quotas = space_to_free(view, x, kept_, products_, at.state_ms);
  if (!quotas.empty())
    due_at_ = at.now;
  files_grace_ = x.policy.grace;
  tasks_.set_quotas(std::move(quotas));
}

void history_sweep::add_results(const table_view& view, history_step& found,
                                moment at, proto::ForgetCommand& out) {
  if (found.finished) {
    kept_ = std::move(found.kept);
    store_due_at_ = at.now;
  }
  for (auto& id : found.expired_keys)
    assign_ref(*out.add_expired_keys(), id);
  if (!found.freed.empty())
    *out.mutable_freed() = add_freed(get_freed_files(view), found.freed,
                                     files_grace_, at.state_ms);
}

bool history_sweep::add_firings(const table_view& view, moment at,
                                proto::ForgetCommand& out) {
  if (at.now < firings_due_at_)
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
  if (at.now >= classes_due_at_ && unused_classes_.empty()) {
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
