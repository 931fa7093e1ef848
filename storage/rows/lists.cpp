// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

auto list_key(task_list where, const task_id& id) {
  return big_endian_key(static_cast<uint8_t>(where), id.product, id.binding,
                        id.sequence);
}

std::string pool_key(uint32_t product, std::string_view name) {
  auto out = to_bytes(product);
  out += name;
  return out;
}

} // namespace

id_range parts_of(const task_id& id, const proto::TaskRow& row) {
  if (row.has_gang() && !row.has_job())
    return {{id.product, id.binding, row.gang().first()}, row.gang().rows()};
  auto& job = row.job();
  auto first = job.first() == 0 ? id.sequence + 1 : job.first();
  return {{id.product, id.binding, first}, job.pieces()};
}

std::optional<proto::TaskRow> get_parent(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row) {
  if (row.parent() == 0)
    return std::nullopt;
  auto parent = job_of(id, row);
  auto found = get_task(view, parent);
  if (found && !parts_of(parent, *found).contains(id))
    return std::nullopt;
  return found;
}

std::optional<proto::TaskRow> get_keeper(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row) {
  if (is_piece(row) && row.has_work())
    if (auto job = get_task(view, job_of(id, row));
        job && job->state() != proto::SUCCEEDED)
      return job;
  return get_parent(view, id, row);
}

std::optional<proto::TaskRow> get_whole(const table_view& view, task_id id,
                                        proto::TaskRow row) {
  while (row.parent() != 0) {
    auto parent = get_keeper(view, id, row);
    if (!parent)
      return std::nullopt;
    id = job_of(id, row);
    row = std::move(*parent);
  }
  return row;
}

void put_listed(table_view& view, task_list where, const task_id& id) {
  view.put(table::task_list, list_key(where, id), {});
}

void insert_listed(table_view& view, task_list where, const task_id& id) {
  view.insert_new(table::task_list, list_key(where, id), {});
}

void erase_listed(table_view& view, task_list where, const task_id& id) {
  auto key = list_key(where, id);
  // Most tasks are not listed, and each erasure costs a row of the overlay.
  if (view.get(table::task_list, key))
    view.erase(table::task_list, key);
}

void erase_known_listed(table_view& view, task_list where, const task_id& id) {
  view.erase(table::task_list, list_key(where, id));
}

std::vector<task_id> get_listed(const table_view& view, task_list where,
                                const task_id& after, const task_id& last,
                                size_t limit) {
  std::vector<task_id> out;
  const std::string end{list_key(where, last)};
  table_cursor cursor{view, table::task_list};
  for (auto row = cursor.seek(std::string{list_key(where, after)} + '\0');
       row && row->first <= end && out.size() < limit; row = cursor.next()) {
    if (row->first.size() != end.size()) {
      fail_row(view, table::task_list, row->first);
      break;
    }
    out.push_back(task_id_from_key(row->first.substr(1)));
  }
  return out;
}

std::vector<task_id> get_listed(const table_view& view, task_list where,
                                const id_range& ids) {
  return get_listed(view, where, ids.before(), ids.last(), ids.count);
}

uint32_t get_pool(const table_view& view, uint32_t product,
                  std::string_view name) {
  return get_number<uint32_t>(view, table::pool, pool_key(product, name))
    .value_or(0);
}

void put_pool(table_view& view, uint32_t product, std::string_view name,
              uint32_t leased) {
  auto key = pool_key(product, name);
  if (leased == 0)
    view.erase(table::pool, key);
  else
    view.put(table::pool, key, to_bytes(leased));
}

} // namespace coppice
