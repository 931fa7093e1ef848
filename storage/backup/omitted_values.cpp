// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/backup/omitted_values.hpp"

#include "runtime/spec/private_env.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

namespace {

/// Returns `nullopt` if the spec has no private variables.
std::optional<std::string> with_markers(std::string_view encoded) {
  proto::TaskSpec spec;
  if (!parse_message(spec, encoded) || spec.exec().private_env().empty())
    return std::nullopt;
  return hide_private_env(std::move(spec)).SerializeAsString();
}

/// A piece may run again as long as its job has not ended.
bool may_still_run(const table_view& view, const task_id& id) {
  auto row = get_task(view, id);
  if (row && row->parent() != 0)
    row = get_task(view, job_of(id, *row));
  return row && !has_ended(row->state());
}

} // namespace

std::optional<std::string> omit_private_values(const table_view& view,
                                               std::string_view table_name,
                                               lmdb_row row) {
  auto [key, value] = row;
  std::optional<std::string> out;
  if (table_name == to_string(table::spec))
    out = with_markers(value);
  if (proto::ChangeRow change;
      table_name == to_string(table::change) && parse_message(change, value))
    if (auto spec = with_markers(change.original_spec())) {
      change.set_original_spec(std::move(*spec));
      out = change.SerializeAsString();
    }
  if (out && may_still_run(view, task_id_from_key(key)))
    out.reset();
  return out;
}

} // namespace coppice
