// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/file_rows.hpp"

#include "runtime/files/file_object.hpp"
#include "storage/rows/codec.hpp"

#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

constexpr std::string_view files_group_key = "files_group";

constexpr std::string_view files_head_key = "files";

constexpr std::string_view freed_files_key = "freed_files";

/// Each erasure costs a row of the overlay, even if there is nothing to erase.
void erase_if_there(table_view& view, table where, std::string_view key) {
  if (view.get(where, key))
    view.erase(where, key);
}

} // namespace

std::optional<proto::ShardRow> get_files_group(const table_view& view) {
  return get_message<proto::ShardRow>(view, table::meta, files_group_key);
}

void put_files_group(table_view& view, const proto::ShardRow& x) {
  put_message(view, table::meta, files_group_key, x);
}

proto::TaskFilesRow get_task_files(const table_view& view, const task_id& id) {
  return get_message<proto::TaskFilesRow>(view, table::task_files, to_bytes(id))
    .value_or(proto::TaskFilesRow{});
}

void change_task_files(
  table_view& view, const task_id& id,
  const std::function<void(proto::TaskFilesRow&)>& change) {
  auto row = get_task_files(view, id);
  change(row);
  if (row.ByteSizeLong() > 0)
    put_message(view, table::task_files, to_bytes(id), row);
  else
    erase_if_there(view, table::task_files, to_bytes(id));
}

void for_each_task_files(
  const table_view& view, std::string_view after,
  const std::function<bool(std::string_view, const proto::TaskFilesRow&)>&
    fun) {
  table_cursor cursor{view, table::task_files};
  for (auto row = cursor.seek(std::string{after} + '\0'); row;
       row = cursor.next()) {
    auto& [key, value] = *row;
    auto x = decode<proto::TaskFilesRow>(view, table::task_files, key, value);
    if (!x || !fun(key, *x))
      return;
  }
}

proto::FreedFiles get_freed_files(const table_view& view) {
  return get_message<proto::FreedFiles>(view, table::meta, freed_files_key)
    .value_or(proto::FreedFiles{});
}

void put_freed_files(table_view& view, const proto::FreedFiles& x) {
  put_message(view, table::meta, freed_files_key, x);
}

proto::FilesHead get_files_head(const table_view& view) {
  return get_message<proto::FilesHead>(view, table::meta, files_head_key)
    .value_or(proto::FilesHead{});
}

void put_files_head(table_view& view, const proto::FilesHead& x) {
  put_message(view, table::meta, files_head_key, x);
}

std::optional<proto::FileObject> get_object(const table_view& view,
                                            std::string_view id) {
  auto out = is_object_id(id)
               ? get_message<proto::FileObject>(view, table::file_object, id)
               : std::nullopt;
  if (out)
    out->set_id(std::string{id});
  return out;
}

void put_object(table_view& view, proto::FileObject x) {
  auto id = std::move(*x.mutable_id());
  x.clear_id();
  put_message(view, table::file_object, id, x);
  if (x.parents() == 0)
    view.put(table::file_loose, id, {});
  else
    erase_if_there(view, table::file_loose, id);
}

void erase_object(table_view& view, std::string_view id) {
  for (auto where : {table::file_object, table::file_loose})
    erase_if_there(view, where, id);
  put_object_data(view, id, {});
}

std::string_view get_object_data(const table_view& view, std::string_view id) {
  return view.get(table::file_data, id).value_or(std::string_view{});
}

void put_object_data(table_view& view, std::string_view id,
                     std::string_view data) {
  // Without reading the old bytes, which may be damaged.
  if (data.empty())
    view.erase(table::file_data, id);
  else
    view.put(table::file_data, id, data);
}

std::vector<std::string> get_parentless_object_ids(const table_view& view,
                                                   std::string_view after,
                                                   size_t limit) {
  std::vector<std::string> out;
  table_cursor cursor{view, table::file_loose};
  for (auto row = cursor.seek(std::string{after} + '\0');
       row && out.size() < limit; row = cursor.next())
    out.emplace_back(row->first);
  return out;
}

void list_chunk_file(table_view& view, const proto::FileObject& x,
                     bool is_there) {
  if (is_there)
    view.put(table::file_chunk, to_bytes(x.number()), x.id());
  else
    view.erase(table::file_chunk, to_bytes(x.number()));
}

std::vector<proto::FileObject> get_chunk_files(const table_view& view,
                                               uint64_t after, size_t limit) {
  std::vector<proto::FileObject> out;
  table_cursor cursor{view, table::file_chunk};
  for (auto row = cursor.seek(to_bytes(after) + '\0');
       row && out.size() < limit; row = cursor.next())
    if (auto x = get_object(view, row->second))
      out.push_back(std::move(*x));
  return out;
}

uint64_t get_file_usage(const table_view& view, std::string_view product) {
  if (product.empty())
    return 0;
  return get_number<uint64_t>(view, table::file_usage, product).value_or(0);
}

void put_file_usage(table_view& view, std::string_view product,
                    uint64_t bytes) {
  if (bytes > 0)
    view.put(table::file_usage, product, to_bytes(bytes));
  else
    view.erase(table::file_usage, product);
}

void list_file_usage(const table_view& view, proto::FilesHead& out) {
  for_each_row(view, table::file_usage, {}, [&](auto product, auto) {
    auto& x = *out.add_products();
    x.set_name(std::string{product});
    x.set_bytes(get_file_usage(view, product));
    return true;
  });
}

} // namespace coppice
