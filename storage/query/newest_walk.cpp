// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/newest_walk.hpp"

#include <algorithm>
#include <limits>

namespace coppice {

namespace {

bool is_older(const newest_walk::entry& x, const newest_walk::entry& y) {
  return x.first < y.first;
}

/// Returns the position before all tasks from *id* on.
task_id before_all_from(task_id id) {
  if (id.sequence > 0)
    --id.sequence;
  return id;
}

submitted_task make_entry(const task_id& id, const proto::TaskRow& row) {
  return {submission{row.submitted_ms() + row.submitted_shift_ms(), id}, row};
}

/// Returns the position after all tasks in the binding of *id*.
task_id behind_binding(task_id id) {
  id.sequence = std::numeric_limits<uint64_t>::max();
  return id;
}

std::vector<task_id> all_listed(const table_view& view, task_list where) {
  constexpr auto last = std::numeric_limits<uint32_t>::max();
  return get_listed(view, where, {}, behind_binding({last, last, 0}),
                    std::numeric_limits<size_t>::max());
}

/// Returns the mark in the binding of *id*, unless *id* is behind it.
std::optional<task_id> end_of_older(const std::vector<task_id>& marks,
                                    const task_id& id) {
  auto found = std::lower_bound(marks.begin(), marks.end(), id);
  return found != marks.end() && *found <= behind_binding(id)
           ? std::optional{*found}
           : std::nullopt;
}

} // namespace

// -- task_source --------------------------------------------------------------

task_source::task_source(const table_view& view, task_filter filter)
  : view_(view),
    filter_(std::move(filter)) {
  if (filter_.list)
    unlisted_ = all_listed(view, task_list::unlisted);
  if (!filter_.terms.empty())
    unindexed_ = all_listed(view, task_list::unindexed);
}

std::optional<submitted_task> task_source::first_from(const task_id& id) const {
  if (filter_.terms.empty())
    return first_unindexed(id);
  auto last = end_of_older(unindexed_, id);
  if (!last)
    return first_indexed(id);
  if (auto found = first_unindexed(id); found && found->first.id <= *last)
    return found;
  return first_indexed({id.product, id.binding, last->sequence + 1});
}

std::optional<submitted_task>
task_source::first_unindexed(const task_id& id) const {
  return filter_.list && !end_of_older(unlisted_, id) ? first_listed(id)
                                                      : first_of_all(id);
}

std::optional<submitted_task> task_source::first_indexed(task_id id) const {
  while (auto block = first_matching_block(id)) {
    auto found = first_of_all(std::max(id, *block));
    if (!found || block_of(found->first.id) == *block)
      return found;
    id = found->first.id;
  }
  return std::nullopt;
}

std::optional<task_id>
task_source::first_matching_block(const task_id& id) const {
  auto at = block_of(id);
  for (size_t i = 0, agreed = 0; agreed < filter_.terms.size(); ++i) {
    std::optional<task_id> first;
    for (auto term : filter_.terms[i % filter_.terms.size()])
      if (auto block = first_block(view_, term, at);
          block && (!first || *block < *first))
        first = block;
    if (!first)
      return std::nullopt;
    agreed = *first == at ? agreed + 1 : 1;
    at = *first;
  }
  return at;
}

std::optional<submitted_task>
task_source::first_of_all(const task_id& id) const {
  std::optional<submitted_task> result;
  for_each_task(view_, before_all_from(id), id.product,
                [&](auto& found, auto& row) {
                  if (found.binding == id.binding)
                    result = make_entry(found, row);
                  return false;
                });
  return result;
}

std::optional<submitted_task>
task_source::first_listed(const task_id& id) const {
  auto found = get_listed(view_, *filter_.list, before_all_from(id),
                          behind_binding(id), 1);
  auto row = found.empty() ? std::nullopt : get_task(view_, found.front());
  return row ? std::optional{make_entry(found.front(), *row)} : std::nullopt;
}

std::optional<submitted_task>
task_source::last_before(const task_id& end) const {
  // Tasks that ended long ago have been removed, so there may be wide gaps.
  std::optional<submitted_task> found;
  auto from = end;
  for (uint64_t step = 1; !found && from.sequence > 0; step *= 2) {
    from.sequence = end.sequence - std::min(end.sequence, step);
    found = first_from(from);
    if (found && found->first.id >= end)
      found.reset();
  }
  if (!found)
    return std::nullopt;
  for (auto high = end.sequence; found->first.id.sequence + 1 < high;) {
    auto low = found->first.id.sequence;
    from.sequence = low + (high - low) / 2;
    auto other = first_from(from);
    if (other && other->first.id < end)
      found = std::move(other);
    else
      high = from.sequence;
  }
  return found;
}

// -- newest_walk --------------------------------------------------------------

newest_walk::newest_walk(const table_view& view, uint32_t product,
                         const submission& before, task_filter filter)
  : view_(view),
    tasks_(view, std::move(filter)) {
  for (auto last : get_last_ids(view, product)) {
    auto end = last;
    ++end.sequence;
    add_before(before == submission{} ? end : find_end(last, before));
  }
}

std::optional<newest_walk::entry> newest_walk::next() {
  while (!latest_.empty()) {
    std::pop_heap(latest_.begin(), latest_.end(), is_older);
    auto result = std::move(latest_.back());
    latest_.pop_back();
    if (result.second.parent() == 0) {
      add_before(result.first.id);
      return result;
    }
    // Skip all other parts of the same job or run.
    auto parent = get_parent(view_, result.first.id, result.second);
    add_before(
      parent ? parts_of(job_of(result.first.id, result.second), *parent).first
             : result.first.id);
  }
  return std::nullopt;
}

void newest_walk::add_before(const task_id& end) {
  auto found = tasks_.last_before(end);
  if (!found)
    return;
  latest_.push_back(std::move(*found));
  std::push_heap(latest_.begin(), latest_.end(), is_older);
}

task_id newest_walk::find_end(const task_id& last,
                              const submission& limit) const {
  auto low = last;
  low.sequence = 0;
  auto high = last;
  ++high.sequence;
  while (low.sequence + 1 < high.sequence) {
    auto middle = low;
    middle.sequence += (high.sequence - low.sequence) / 2;
    auto found = tasks_.first_from(middle);
    if (found && found->first < limit)
      low = found->first.id;
    else
      high = middle;
  }
  return high;
}

} // namespace coppice
