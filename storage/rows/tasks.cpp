// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/change_rows.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/failed_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

constexpr auto format_key = std::string_view{"format"};
constexpr auto state_time_key = std::string_view{"state_time"};
constexpr auto sequence_base_key = std::string_view{"sequence_base"};
constexpr auto lineage_key = std::string_view{"lineage"};

/// Step by which numbers are raised if the clock has gone back.
constexpr uint64_t sequence_step = uint64_t{1} << 40;

uint64_t raised(uint64_t last, uint64_t base) {
  return base > last ? base : last + sequence_step;
}

} // namespace

// -- time ---------------------------------------------------------------------

group_time get_time(const table_view& view) {
  auto row = view.get(table::meta, state_time_key);
  if (!row)
    return {};
  auto number = [&](size_t at) {
    return static_cast<int64_t>(read_big_endian<uint64_t>(*row, at));
  };
  // A single number means that the date is the same.
  if (row->size() == sizeof(uint64_t))
    return {number(0), number(0)};
  if (row->size() == 2 * sizeof(uint64_t))
    return {number(0), number(sizeof(uint64_t))};
  fail_row(view, table::meta, state_time_key);
  return {};
}

void put_time(table_view& view, const group_time& x) {
  auto row = to_bytes(static_cast<uint64_t>(x.state_ms));
  if (x.date_ms != x.state_ms)
    append_big_endian(row, static_cast<uint64_t>(x.date_ms));
  view.put(table::meta, state_time_key, row);
}

uint32_t get_format(const table_view& view) {
  return get_number<uint32_t>(view, table::meta, format_key).value_or(1);
}

void put_format(table_view& view, uint32_t x) {
  view.put(table::meta, format_key, to_bytes(x));
}

// -- tasks --------------------------------------------------------------------

std::optional<proto::TaskRow> get_task(const table_view& view,
                                       const task_id& id) {
  return get_message<proto::TaskRow>(view, table::task, task_key(id));
}

void put_task(table_view& view, const task_id& id, const proto::TaskRow& x) {
  put_message(view, table::task, task_key(id), x);
}

std::optional<std::string_view> get_spec(const table_view& view,
                                         const task_id& id) {
  return view.get(table::spec, task_key(id));
}

void put_spec(table_view& view, const task_id& id, std::string_view encoded) {
  view.put(table::spec, task_key(id), encoded);
}

void for_each_task(
  const table_view& view, const task_id& after, uint32_t product,
  const std::function<bool(const task_id&, const proto::TaskRow&)>& fun) {
  auto from = to_bytes(after) + '\0';
  std::string prefix;
  if (product != 0)
    prefix = to_bytes(product);
  table_cursor cursor{view, table::task};
  for (auto row = cursor.seek(std::max(from, prefix));
       row && row->first.starts_with(prefix); row = cursor.next()) {
    auto& [key, value] = *row;
    if (key.size() != task_key_size)
      return fail_row(view, table::task, key);
    auto x = decode<proto::TaskRow>(view, table::task, key, value);
    if (!x || !fun(task_id_from_key(key), *x))
      return;
  }
}

void erase_task(table_view& view, const task_id& id) {
  if (auto spec = get_spec(view, id))
    erase_key(view, id, *spec);
  erase_attempts(view, id);
  erase_changes(view, id);
  erase_work(view, id);
  // Most tasks have none, and each erasure costs a row of the overlay.
  if (get_checkpoint(view, id))
    erase_checkpoint(view, id);
  erase_chunks(view, id, [](const checkpoint_name&) { return true; });
  for (auto list :
       {task_list::failed_pieces, task_list::unsuccessful, task_list::all_runs})
    erase_listed(view, list, id);
  erase_failed(view, id);
  if (view.get(table::task_files, task_key(id)))
    view.erase(table::task_files, task_key(id));
  view.erase(table::spec, task_key(id));
  view.erase(table::task, task_key(id));
}

error no_such_task(const task_id& id) {
  return {ec::not_found, "there is no task " + to_string(id)
                           + "; ended tasks are kept for history.keep, or for "
                             "the history of their product"};
}

uint64_t next_sequence(table_view& view, uint32_t product, uint32_t binding,
                       uint32_t n) {
  auto key = big_endian_key(product, binding);
  auto last = get_number<uint64_t>(view, table::sequence, key);
  if (!last) // First task of the product here, but maybe not ever.
    last = get_number<uint64_t>(view, table::meta, sequence_base_key);
  auto before = last.value_or(0);
  view.put(table::sequence, key, big_endian_key(before + n));
  return before + 1;
}

std::vector<task_id> get_last_ids(const table_view& view, uint32_t product) {
  std::vector<task_id> out;
  auto prefix = product == 0 ? std::string{} : to_bytes(product);
  for_each_row(view, table::sequence, prefix, [&](auto key, auto value) {
    if (key.size() != 2 * sizeof(uint32_t)
        || value.size() != sizeof(uint64_t)) {
      fail_row(view, table::sequence, key);
      return false;
    }
    out.push_back({read_big_endian<uint32_t>(key, 0),
                   read_big_endian<uint32_t>(key, sizeof(uint32_t)),
                   read_big_endian<uint64_t>(value, 0)});
    return true;
  });
  return out;
}

void raise_sequences(table_view& view, uint64_t base) {
  std::vector<std::pair<std::string, uint64_t>> rows;
  for_each_row(view, table::sequence, {}, [&](auto key, auto value) {
    if (value.size() != sizeof(uint64_t)) {
      fail_row(view, table::sequence, key);
      return false;
    }
    rows.emplace_back(key, read_big_endian<uint64_t>(value, 0));
    return true;
  });
  for (auto& [key, last] : rows)
    view.put(table::sequence, key, to_bytes(raised(last, base)));
  auto former
    = get_number<uint64_t>(view, table::meta, sequence_base_key).value_or(0);
  view.put(table::meta, sequence_base_key, to_bytes(raised(former, base)));
}

uint64_t lineage_of(const table_view& view) {
  return get_number<uint64_t>(view, table::meta, lineage_key).value_or(0);
}

void put_lineage(table_view& view, uint64_t x) {
  view.put(table::meta, lineage_key, to_bytes(x));
}

// -- attempts -----------------------------------------------------------------

std::optional<proto::Attempt> get_attempt(const table_view& view,
                                          const task_id& id, uint32_t number) {
  return get_message<proto::Attempt>(view, table::attempt,
                                     task_key(id, number));
}

std::vector<proto::Attempt> get_attempts(const table_view& view,
                                         const task_id& id) {
  std::vector<proto::Attempt> out;
  for_each_row(view, table::attempt, task_key(id),
               [&](std::string_view key, std::string_view value) {
                 auto x
                   = decode<proto::Attempt>(view, table::attempt, key, value);
                 if (x)
                   out.push_back(std::move(*x));
                 return x.has_value();
               });
  return out;
}

void put_attempt(table_view& view, const task_id& id, const proto::Attempt& x) {
  put_message(view, table::attempt, task_key(id, x.number()), x);
}

void erase_attempts(table_view& view, const task_id& id) {
  std::vector<std::string_view> keys;
  for_each_row(view, table::attempt, task_key(id),
               [&](std::string_view key, std::string_view) {
                 keys.push_back(key);
                 return true;
               });
  for (auto key : keys)
    view.erase(table::attempt, key);
}

} // namespace coppice
