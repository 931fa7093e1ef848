// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/codec.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

using namespace row_codec;

namespace {

constexpr size_t chunk_key_size = task_key_size + 12;

auto chunk_key(const task_id& id, const checkpoint_name& name, uint32_t chunk) {
  return task_key(id, name.attempt, name.version, chunk);
}

/// Calls *f* with the key and the checkpoint of each chunk, oldest first.
template <class F>
void for_each_chunk(const table_view& view, const task_id& id, F f) {
  auto prefix = task_key(id);
  // Most tasks have no chunks, and one lookup shows that without a new cursor.
  if (!view.first_within(table::checkpoint_chunk, prefix, prefix))
    return;
  for_each_row(view, table::checkpoint_chunk, prefix,
               [&](std::string_view key, std::string_view) {
                 if (key.size() != chunk_key_size) {
                   fail_row(view, table::checkpoint_chunk, key);
                   return false;
                 }
                 auto rest = key.substr(task_key_size);
                 const checkpoint_name name{read_big_endian<uint32_t>(rest, 0),
                                            read_big_endian<uint32_t>(rest, 4)};
                 f(key, name);
                 return true;
               });
}

} // namespace

std::optional<proto::CheckpointHead> get_checkpoint(const table_view& view,
                                                    const task_id& id) {
  return get_message<proto::CheckpointHead>(view, table::checkpoint,
                                            task_key(id));
}

void put_checkpoint(table_view& view, const task_id& id,
                    const proto::CheckpointHead& x) {
  put_message(view, table::checkpoint, task_key(id), x);
  change_task_files(view, id, [&](auto& row) {
    row.set_checkpoint(x.tree());
    row.set_checkpoint_before(x.before().tree());
  });
}

void erase_checkpoint(table_view& view, const task_id& id) {
  view.erase(table::checkpoint, task_key(id));
  change_task_files(view, id, [](auto& row) {
    row.clear_checkpoint();
    row.clear_next_checkpoint();
    row.clear_checkpoint_before();
    row.clear_failure_copy();
    row.clear_failure_tree();
  });
}

std::optional<std::string_view>
get_chunk(const table_view& view, const task_id& id,
          const checkpoint_name& name, uint32_t chunk) {
  return view.get(table::checkpoint_chunk, chunk_key(id, name, chunk));
}

void put_chunk(table_view& view, const task_id& id, const checkpoint_name& name,
               uint32_t chunk, std::string_view data) {
  view.put(table::checkpoint_chunk, chunk_key(id, name, chunk), data);
}

checkpoint_name last_staged(const table_view& view, const task_id& id) {
  checkpoint_name out;
  for_each_chunk(view, id, [&](auto, auto& name) { out = name; });
  return out;
}

void erase_chunks(
  table_view& view, const task_id& id,
  const std::function<bool(const checkpoint_name&)>& condemned) {
  std::vector<std::string_view> keys;
  for_each_chunk(view, id, [&](auto key, auto& name) {
    if (name != discarded_name && condemned(name))
      keys.push_back(key);
  });
  for (auto key : keys)
    view.erase(table::checkpoint_chunk, key);
}

void erase_discarded_chunks(table_view& view, const task_id& id) {
  for (uint32_t i = 0; get_chunk(view, id, discarded_name, i); ++i)
    view.erase(table::checkpoint_chunk, chunk_key(id, discarded_name, i));
}

} // namespace coppice
