// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/restarting_tasks.hpp"

#include "runtime/lease/by_product.hpp"
#include "runtime/task/reason_text.hpp"
#include "storage/rows/task_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>

namespace coppice {

namespace {

/// Maximum number of tasks that one query reads.
constexpr size_t max_restarting_rows = 2'000;

/// Returns whether the current attempt has saved progress, or has run much
/// longer than the previous one.
bool has_recovered(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, int64_t now_ms) {
  if (row.state() != proto::LEASED)
    return false;
  auto head = get_checkpoint(view, id);
  auto last = get_attempt(view, id, row.attempt() - 1);
  return (head && head->attempt() == row.attempt() && head->is_progress())
         || (last
             && now_ms - row.leased_ms()
                  > 2 * (last->ended_ms() - last->leased_ms()) + 10'000);
}

/// Returns whether the latest attempts before *x* have all ended as planned.
bool keeps_continuing(const table_view& view, const attempt_key& x) {
  auto head = get_checkpoint(view, x.task);
  if (!head || head->tree().empty() || !head->is_progress())
    return false;
  for (uint32_t back = 1; back <= many_continuations; ++back) {
    auto ended = get_attempt(view, x.task, x.attempt - back);
    if (!ended
        || (ended->reason() != proto::ATTEMPT_TIMEOUT
            && ended->reason() != proto::CONTINUED))
      return false;
  }
  return true;
}

/// Names several, because a task that advances must not hide one that is stuck.
std::string name_some_tasks(const std::vector<std::string>& ids) {
  auto named = std::min<ptrdiff_t>(std::ssize(ids), 10);
  auto others = std::ssize(ids) - named;
  return fmt::format("{} {}{}", named == 1 ? "task" : "tasks",
                     fmt::join(ids.begin(), ids.begin() + named, ", "),
                     others > 0 ? fmt::format(" and {} more", others) : "");
}

} // namespace

void warn_of_futile_restarts(const table_view& view, int64_t now_ms,
                             proto::CountsReply& out) {
  constexpr task_id last{std::numeric_limits<uint32_t>::max(), 0, 0};
  std::vector<attempt_key> restarting;
  for (auto& id :
       get_listed(view, task_list::restarting, {}, last, max_restarting_rows))
    if (auto row = get_task(view, id);
        row && !row->paused() && !has_recovered(view, id, *row, now_ms))
      restarting.push_back({id, row->attempt()});
  for (auto& [product, all] : group_by_product(restarting)) {
    auto id = to_string(all.front().task);
    auto row = get_task(view, all.front().task).value_or(proto::TaskRow{});
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::WARNING);
    x.set_text("task " + id + " has restarted "
               + std::to_string(row.futile_restarts())
               + " times in a row without saving progress; the last time, "
               + describe(row.reason())
               + (all.size() > 1 ? "; " + std::to_string(all.size() - 1)
                                     + " more tasks keep restarting"
                                 : ""));
    x.set_hint("coppice task " + id);
    x.set_about("/v1/tasks/" + id);
  }
}

void note_continuing_tasks(const table_view& view,
                           const std::vector<attempt_key>& running,
                           proto::CountsReply& out) {
  // Members see only the notes of their own products.
  std::map<uint32_t, std::vector<std::string>> by_product;
  size_t read = 0;
  for (auto& key : running)
    if (key.attempt > many_continuations && ++read <= max_restarting_rows
        && keeps_continuing(view, key))
      by_product[key.task.product].push_back(to_string(key.task));
  for (auto& [number, ids] : by_product) {
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::NOTICE);
    x.set_text(fmt::format(
      "{} continued from restart files at least {} times in a row; check that "
      "the work advances, because even a changed log counts as progress",
      name_some_tasks(ids), many_continuations));
    x.set_hint("coppice logs " + ids.front());
    x.set_about("/v1/tasks/" + ids.front());
    if (auto product = get_product(view, number))
      x.set_product(product->name());
  }
}

} // namespace coppice
