// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/change_rows.hpp"

#include "storage/rows/codec.hpp"

#include <string_view>
#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

/// Exists once the table "change" has had a row.
constexpr std::string_view change_count_key = "changes";

void erase_change(table_view& view, const task_id& id) {
  if (!view.get(table::change, to_bytes(id)))
    return;
  view.erase(table::change, to_bytes(id));
  erase_discarded_chunks(view, id);
  erase_listed(view, task_list::changed_pieces, id);
}

} // namespace

uint64_t get_change_count(const table_view& view) {
  return get_number<uint64_t>(view, table::meta, change_count_key).value_or(0);
}

void put_change_count(table_view& view, uint64_t n) {
  view.put(table::meta, change_count_key, to_bytes(n));
}

proto::ChangeRow get_change(const table_view& view, const task_id& id) {
  return get_message<proto::ChangeRow>(view, table::change, to_bytes(id))
    .value_or(proto::ChangeRow{});
}

void put_change(table_view& view, const task_id& id,
                const proto::ChangeRow& x) {
  put_change_count(view, get_change_count(view));
  put_message(view, table::change, to_bytes(id), x);
}

void erase_changes(table_view& view, const task_id& id) {
  if (!view.get(table::meta, change_count_key))
    return;
  erase_change(view, id);
  auto row = get_task(view, id);
  auto jobs = row && row->job().flow() ? parts_of(id, *row) : id_range{};
  for (uint32_t i = 0; i < jobs.count; ++i)
    if (!get_task(view, jobs.at(i)))
      erase_change(view, jobs.at(i));
}

void erase_spec(table_view& view, const task_id& id) {
  view.erase(table::spec, to_bytes(id));
}

uint32_t spec_round(const table_view& view, const task_id& id,
                    const proto::TaskRow& row) {
  if (auto job = is_piece(row) ? get_parent(view, id, row) : std::nullopt)
    return job->round();
  return row.in_run() ? row.round() : row.job().renewed();
}

bool has_newer_spec(const proto::TaskRow& row, const proto::TaskRow* job) {
  return job && !row.has_own_spec()
           ? job->spec_revision() != row.spec_revision()
           : row.is_outdated();
}

bool has_newer_spec(const table_view& view, const task_id& id) {
  auto row = get_task(view, id).value_or(proto::TaskRow{});
  auto job = is_piece(row) ? get_parent(view, id, row) : std::nullopt;
  return has_newer_spec(row, job ? &*job : nullptr);
}

task_id outermost_of(const table_view& view, task_id id) {
  for (auto row = get_task(view, id); row;) {
    auto above = get_parent(view, id, *row);
    if (above)
      id = job_of(id, *row);
    row = std::move(above);
  }
  return id;
}

std::set<uint32_t> get_classes_of_changes(const table_view& view) {
  std::set<uint32_t> out;
  for_each_row(view, table::change, {}, [&](auto key, std::string_view value) {
    proto::ChangeRow row;
    if (!parse_message(row, value))
      return fail_row(view, table::change, key), false;
    out.insert(row.needs().task_class());
    return true;
  });
  return out;
}

} // namespace coppice
