// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/history_walk.hpp"

#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <limits>

namespace coppice {

namespace {

constexpr auto min_pause = std::chrono::milliseconds{1'000};
constexpr auto max_pause = std::chrono::milliseconds{60'000};

/// Limits how long one command holds up the others.
constexpr int64_t max_step_growth = 16;

/// Returns the position after all tasks in the binding of *x*.
task_id end_of_binding(const task_id& x) {
  return {x.product, x.binding, std::numeric_limits<uint64_t>::max()};
}

} // namespace

void history_limits::set_products(const limits_by_product& xs) {
  of_successes.clear();
  for (auto& [product, x] : xs)
    if (x.has_history_ms())
      of_successes[product]
        = std::max(std::chrono::milliseconds{x.history_ms()}, dedupe_window);
}

std::chrono::milliseconds
history_limits::keep_for(uint32_t product, const proto::TaskRow& x) const {
  auto own = x.state() == proto::SUCCEEDED ? of_successes.find(product)
                                           : of_successes.end();
  return std::max(own == of_successes.end() ? keep : own->second,
                  std::chrono::milliseconds{x.keep_ms()});
}

std::chrono::milliseconds history_limits::shortest(uint32_t product) const {
  auto own = of_successes.find(product);
  return own == of_successes.end() ? keep : std::min(keep, own->second);
}

std::chrono::milliseconds history_limits::shortest() const {
  auto out = keep;
  for (auto& [product, x] : of_successes)
    out = std::min(out, x);
  return out;
}

history_step history_walk::step(const table_view& view, int64_t now_ms,
                                std::chrono::nanoseconds elapsed) {
  history_step out;
  auto growth = static_cast<size_t>(
    std::min(1 + elapsed / history_pause(limits_.shortest()), max_step_growth));
  budget left{limits_.max_rows * growth, limits_.max_ids * growth};
  while (!left.is_spent()) {
    if (walk_on(view, now_ms, left, out))
      continue;
    out.kept = std::move(kept_);
    restart();
    out.finished = true;
    break;
  }
  return out;
}

bool history_walk::walk_on(const table_view& view, int64_t now_ms, budget& left,
                           history_step& out) {
  auto found = false;
  auto begin = after_;
  for_each_task(
    view, begin, 0, [&](const task_id& id, const proto::TaskRow& row) {
      found = true;
      --left.rows;
      if (row.submitted_ms() > now_ms - limits_.shortest(id.product).count()) {
        after_ = end_of_binding(id);
        return false;
      }
      after_ = id;
      auto is_due = [&](const proto::TaskRow& x) {
        return has_ended(x.state())
               && now_ms - x.changed_ms()
                    >= limits_.keep_for(id.product, x).count();
      };
      auto whole = get_whole(view, id, row);
      if (whole && !is_due(*whole))
        return !left.is_spent();
      if (whole && row.parent() != 0 && limits_.keeps_results
          && !leaving_.contains(outermost_of(view, id))) {
        if (auto job = is_piece(row) ? get_parent(view, id, row) : std::nullopt)
          after_ = parts_of(job_of(id, row), *job).last();
        return after_ == id && !left.is_spent();
      }
      if (row.parent() != 0 || !stays(view, id, row, now_ms, left, out)) {
        if (row.parent() == 0 && (row.has_job() || row.has_gang()))
          leaving_.insert(id);
        out.due.push_back(id);
        --left.ids;
      }
      return !left.is_spent();
    });
  return found;
}

bool history_walk::stays(const table_view& view, const task_id& id,
                         const proto::TaskRow& row, int64_t now_ms,
                         budget& left, history_step& out) {
  auto own = limits_.of_successes.find(id.product);
  if (!limits_.keeps_results
      || (own != limits_.of_successes.end()
          && now_ms - row.changed_ms() >= own->second.count()))
    return false;
  auto found = measure_results(view, id, row);
  left.rows -= std::min(left.rows, found.rows_read);
  auto spec = found.exist ? spec_reader{}.read(view, id) : std::nullopt;
  // The results in a private queue are for the process that submitted them.
  if (!spec || !spec->queue().empty())
    return false;
  if (auto& quota = quotas_[id.product]; quota.bytes > 0) {
    auto bytes = found.space.total(quota.input_bytes);
    quota.bytes -= std::min(quota.bytes, bytes);
    out.freed[id.product] += bytes - found.space.row_bytes;
    return false;
  }
  kept_[id.product] += found.space;
  // The key of a firing outlives its run anyway.
  if (auto& key = spec->idempotency_key();
      !key.empty() && day_of_firing(key).empty()
      && find_key(view, id.product, key) == id) {
    out.expired_keys.push_back(id);
    --left.ids;
  }
  return true;
}

std::chrono::milliseconds history_pause(std::chrono::milliseconds keep) {
  return std::clamp(keep / 10, min_pause, max_pause);
}

} // namespace coppice
