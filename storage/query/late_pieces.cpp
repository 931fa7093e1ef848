// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/late_pieces.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/newest_walk.hpp"
#include "storage/query/task_assembly.hpp"

#include <utility>

namespace coppice {

std::optional<late_piece> find_late_piece(const table_view& view,
                                          const task_id& id) {
  // The preceding row belongs to the piece's job, or to another piece of it.
  auto before
    = get_task(view, id) ? std::nullopt : task_source{view}.last_before(id);
  if (!before)
    return std::nullopt;
  auto& [where, found] = *before;
  auto job = is_piece(found) ? job_of(where.id, found) : where.id;
  auto row = get_task(view, job);
  if (!row || row->job().flow() || !parts_of(job, *row).contains(id)
      || has_ended(row->state())
      || (row->state() == proto::LEASED && row->job().closed()))
    return std::nullopt;
  auto number = id.sequence - parts_of(job, *row).first.sequence;
  return late_piece{job, std::move(*row), static_cast<uint32_t>(number)};
}

proto::Task describe_late_piece(const table_view& view, const task_id& id,
                                const late_piece& x) {
  auto job = assemble(view, x.job, x.job_row);
  proto::Task out;
  out.set_id(to_string(id));
  out.set_product(job.product());
  out.set_kind(job.kind());
  out.set_owner(job.owner());
  out.set_paused(job.paused());
  out.set_state(proto::WAITING);
  out.set_reason(proto::NEW);
  out.set_submitted_ms(job.submitted_ms());
  out.set_changed_ms(job.submitted_ms());
  out.set_parent(job.id());
  out.set_piece(x.number);
  return out;
}

void add_late_pieces(const table_view& view, const std::vector<task_id>& ids,
                     proto::Command& out) {
  if (get_format(view) < changes_format)
    return;
  for (auto& id : ids)
    if (auto found = find_late_piece(view, id)) {
      auto& x = *out.add_late_pieces();
      assign_ref(*x.mutable_job(), found->job);
      x.set_piece(id.sequence);
    }
}

} // namespace coppice
