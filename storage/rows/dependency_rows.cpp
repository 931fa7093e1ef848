// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/dependency_rows.hpp"

#include "runtime/task/task_state.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

namespace {

using namespace row_codec;

std::string edge_prefix(task_list where, const task_id& first) {
  return to_bytes(static_cast<uint8_t>(where)) + to_bytes(first);
}

/// Returns whether the keys of a list begin with the task that waits.
bool is_by_dependant(task_list where) {
  return where == task_list::dependencies
         || where == task_list::satisfied_dependencies;
}

std::string edge_key(task_list where, const dependency_edge& x) {
  auto is_forward = is_by_dependant(where);
  return edge_prefix(where, is_forward ? x.waiting : x.awaited)
         + to_bytes(is_forward ? x.awaited : x.waiting)
         + to_bytes(static_cast<uint8_t>(x.needs));
}

/// @param first Absent for the edges of all tasks.
std::vector<dependency_edge> get_edges(const table_view& view, task_list where,
                                       const std::optional<task_id>& first,
                                       size_t limit) {
  std::vector<dependency_edge> out;
  auto prefix = first ? edge_prefix(where, *first)
                      : to_bytes(static_cast<uint8_t>(where));
  for_each_row(view, table::task_list, prefix, [&](std::string_view key, auto) {
    if (key.size() != 2 * task_key_size + 2) {
      fail_row(view, table::task_list, key);
      return false;
    }
    auto& x = out.emplace_back(
      dependency_edge{task_id_from_key(key.substr(1)),
                      task_id_from_key(key.substr(1 + task_key_size)),
                      static_cast<proto::RunIf>(key.back())});
    if (!is_by_dependant(where))
      std::swap(x.waiting, x.awaited);
    return out.size() < limit;
  });
  return out;
}

} // namespace

void put_dependency(table_view& view, const dependency_edge& x) {
  for (auto where : {task_list::dependencies, task_list::dependants})
    view.put(table::task_list, edge_key(where, x), {});
}

void erase_dependency(table_view& view, const dependency_edge& x) {
  for (auto where : {task_list::dependencies, task_list::dependants})
    view.erase(table::task_list, edge_key(where, x));
}

bool has_any_dependency(const table_view& view) {
  auto prefix = to_bytes(static_cast<uint8_t>(task_list::dependants));
  table_cursor cursor{view, table::task_list};
  auto first = cursor.seek(prefix);
  return first && first->first.starts_with(prefix);
}

std::vector<dependency_edge>
get_dependencies(const table_view& view, const task_id& waiting, size_t limit) {
  return get_edges(view, task_list::dependencies, waiting, limit);
}

std::vector<dependency_edge> get_dependants(const table_view& view,
                                            const task_id& awaited) {
  return get_edges(view, task_list::dependants, awaited, SIZE_MAX);
}

std::vector<dependency_edge> get_all_dependencies(const table_view& view,
                                                  size_t limit) {
  return get_edges(view, task_list::dependants, std::nullopt, limit);
}

bool is_due_again(const proto::TaskRow& row) {
  return has_ended(row.state())
         && (row.wish() != proto::NO_WISH
             || row.reason() == proto::RETRY_REQUESTED);
}

// -- satisfied dependencies ---------------------------------------------------

void put_satisfied_dependency(table_view& view, const dependency_edge& x) {
  for (auto where :
       {task_list::satisfied_dependencies, task_list::satisfied_dependants})
    view.put(table::task_list, edge_key(where, x), {});
}

void erase_satisfied_dependency(table_view& view, const dependency_edge& x) {
  for (auto where :
       {task_list::satisfied_dependencies, task_list::satisfied_dependants})
    view.erase(table::task_list, edge_key(where, x));
}

std::vector<dependency_edge>
get_satisfied_dependencies(const table_view& view, const task_id& waiting) {
  return get_edges(view, task_list::satisfied_dependencies, waiting, SIZE_MAX);
}

std::vector<dependency_edge> get_satisfied_dependants(const table_view& view,
                                                      const task_id& awaited) {
  return get_edges(view, task_list::satisfied_dependants, awaited, SIZE_MAX);
}

} // namespace coppice
