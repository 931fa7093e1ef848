// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace coppice {

/// Tables of a group. `docs/disk-format.md` describes their keys and rows. On
/// disk a table is found by its name, so the order here does not matter.
enum class table : uint8_t {
  meta,
  product,
  product_name,
  sequence,
  task_class,
  class_key,
  spec,
  task,
  attempt,
  queue,
  due,
  live,
  key,
  node,
  node_name,
  kind,
  checkpoint,
  checkpoint_chunk,
  manager,
  shard,
  node_list,
  event,
  token,
  service,
  journal,
  journal_event,
  journal_reply,
  journal_id,
  journal_chunk,
  regeneration,
  task_list,
  pool,
  definition,
  firing,
  ended,
  event_key,
  event_key_age,
  backlog,
  backlog_event,
  backlog_size,
  backlog_started,
  failed,
  last_run,
  credential,
  task_files,
  file_object,
  file_data,
  file_loose,
  leased,
  usage,
  file_chunk,
  file_usage,
  change,
  task_index,
  person,
  work,
  reuse,
  piece_name,
  action,
};

/// Number of tables.
/// @relates table
inline constexpr size_t table_count = 59;

/// @relates table
inline constexpr size_t to_index(table x) noexcept {
  return static_cast<size_t>(x);
}

/// Returns the name of *x*, as used on disk and in errors.
/// @relates table
const char* to_string(table x) noexcept;

/// A key and its value. See `table_view` for how long they are valid.
using table_row = std::pair<std::string_view, std::string_view>;

} // namespace coppice
