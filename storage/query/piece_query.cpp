// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/piece_query.hpp"

#include "runtime/text/strings.hpp"
#include "storage/rows/work_rows.hpp"

namespace coppice {

std::string name_of_piece(const proto::TaskRow& row, uint64_t number) {
  return row.piece_name().empty() ? std::to_string(number) : row.piece_name();
}

std::optional<task_id>
find_piece_by_path(const table_view& view, const task_id& id,
                   const proto::TaskRow& job, const std::string& name) {
  if (auto named = find_piece(view, id, name))
    return named;
  auto pieces = parts_of(id, job);
  auto number = parse_number<uint32_t>(name);
  if (!number || *number >= pieces.count)
    return std::nullopt;
  auto row = get_task(view, pieces.at(*number));
  if (!row || !row->piece_name().empty())
    return std::nullopt;
  return pieces.at(*number);
}

bool is_skipped_as_whole(const table_view& view, const task_id& id,
                         const proto::TaskRow& job) {
  if (job.state() != proto::SKIPPED)
    return false;
  // Each turn of the job resets its total clock, and its start sets it.
  auto last = get_attempt(view, id, job.attempt());
  return !last || last->outcome() != proto::SKIPPED
         || job.first_leased_ms() == 0;
}

} // namespace coppice
