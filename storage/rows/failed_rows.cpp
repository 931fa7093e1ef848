// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/failed_rows.hpp"

#include "runtime/invariant.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

#include <limits>
#include <vector>

namespace coppice {

using namespace row_codec;

namespace {

/// Prefixes of the two kinds of keys: by end time, and by task id.
constexpr char by_end_mark = 'e';
constexpr char by_id_key_prefix = 'i';

/// Maximum number of tasks that `index_failed` reads. It affects what replicas
/// store, so it must never change.
constexpr size_t max_indexed_failures = 1'000'000;

/// Reverses the order of keys, since cursors only go forward.
std::string inverted(std::string_view x) {
  std::string out{x};
  for (auto& c : out)
    c = static_cast<char>(~c);
  return out;
}

std::string key_by_end_time(const submission& x) {
  return by_end_mark
         + inverted(to_bytes(static_cast<uint64_t>(x.date_ms))
                    + to_bytes(x.id));
}

} // namespace

void put_failed(table_view& view, const task_id& id, int64_t date_ms) {
  COPPICE_AUDIT(!view.get(table::failed, by_id_key_prefix + to_bytes(id)));
  view.put(table::failed, key_by_end_time({date_ms, id}), {});
  view.put(table::failed, by_id_key_prefix + to_bytes(id),
           to_bytes(static_cast<uint64_t>(date_ms)));
}

void erase_failed(table_view& view, const task_id& id) {
  auto key = by_id_key_prefix + to_bytes(id);
  auto date = get_number<uint64_t>(view, table::failed, key);
  if (!date)
    return;
  view.erase(table::failed, key_by_end_time({static_cast<int64_t>(*date), id}));
  view.erase(table::failed, key);
}

void for_each_failed(const table_view& view, const submission& after,
                     const std::function<bool(const submission&)>& fun) {
  constexpr auto date_size = sizeof(uint64_t);
  table_cursor cursor{view, table::failed};
  auto first = after == submission{} ? std::string{by_end_mark}
                                     : key_by_end_time(after) + '\0';
  for (auto row = cursor.seek(first);
       row && row->first.starts_with(by_end_mark); row = cursor.next()) {
    auto key = inverted(row->first.substr(1));
    if (key.size() != date_size + task_key_size)
      return fail_row(view, table::failed, row->first);
    if (!fun({static_cast<int64_t>(read_big_endian<uint64_t>(key, 0)),
              task_id_from_key(std::string_view{key}.substr(date_size))}))
      return;
  }
}

void index_failed(table_view& view) {
  std::vector<submission> found;
  size_t rows = 0;
  auto collect = [&](const task_id& id, const proto::TaskRow& row) {
    if (row.parent() == 0 && has_failed(row.state()))
      found.push_back({row.changed_ms() + row.changed_shift_ms(), id});
    return ++rows < max_indexed_failures;
  };
  constexpr auto top = std::numeric_limits<uint32_t>::max();
  constexpr task_id last{top, top, std::numeric_limits<uint64_t>::max()};
  // The list of unsuccessful tasks is missing those from before it was
  // introduced.
  if (!get_listed(view, task_list::unlisted, {}, last, 1).empty())
    for_each_task(view, {}, 0, collect);
  for (auto& id : get_listed(view, task_list::unsuccessful, {}, last,
                             max_indexed_failures))
    if (auto row = get_task(view, id))
      collect(id, *row);
  for (auto& x : found)
    put_failed(view, x.id, x.date_ms);
}

} // namespace coppice
