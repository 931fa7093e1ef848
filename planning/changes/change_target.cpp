// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/changes/change_target.hpp"

#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "storage/query/late_pieces.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"

#include <utility>

namespace coppice {

namespace {

/// Reads the definition of a job from the spec of its run.
result<change_target> with_definition(const table_view& view, change_target x) {
  auto run = job_of(x.id, x.row);
  auto row = get_parent(view, x.id, x.row);
  auto spec = spec_reader{}.read(view, run);
  if (!row || !spec)
    return no_such_task(x.id);
  auto place
    = static_cast<int>(x.id.sequence - parts_of(run, *row).first.sequence);
  if (place >= spec->flow().flow().jobs_size())
    return no_such_task(x.id);
  auto& job = spec->flow().flow().jobs(place);
  x.has_spec = false;
  x.spec = job.flow().empty() ? job.task() : job.options();
  if (!job.flow().empty())
    x.spec.mutable_flow();
  else if (is_split(job) && x.spec.split().stored_items().empty())
    x.spec.mutable_split()->add_items("1"); // Placeholder until the job starts.
  for (auto& change : changes_of_job(view, run, x.id))
    apply_change(change, x.spec);
  return x;
}

/// Finds a job or piece that has no row in the tables yet.
result<change_target> find_without_row(const table_view& view,
                                       const task_id& id) {
  change_target out{id, {}, {}};
  out.row.set_state(proto::WAITING);
  run_memo memo;
  if (auto job = run_jobs::find_unreached(view, id, memo)) {
    out.row.set_in_run(true);
    out.row.set_parent(parse_task_id(job->parent()).value().sequence);
    return with_definition(view, std::move(out));
  }
  auto piece = find_late_piece(view, id);
  auto job = piece ? spec_reader{}.read(view, piece->job) : std::nullopt;
  if (!job)
    return no_such_task(id);
  if (piece->job_row.state() != proto::LEASED)
    return error{ec::conflict, "job " + to_string(piece->job)
                                 + " has not begun; change all its pieces, or "
                                   "change this one later"};
  if (piece->job_row.job().has_turns())
    return error{ec::conflict,
                 "task " + to_string(id)
                   + " has not been queued yet; change all pieces "
                     "of its job, or change this one later"};
  out.row.set_parent(piece->job.sequence);
  out.round = piece->job_row.round();
  out.spec = split_spec{std::move(*job)}.piece(piece->number);
  return out;
}

} // namespace

result<change_target> find_change_target(const table_view& view,
                                         const task_id& id) {
  auto row = get_task(view, id);
  if (!row)
    return find_without_row(view, id);
  change_target out{id, *row, {}, true, spec_round(view, id, *row)};
  if (row->parent() != 0 && !get_parent(view, id, *row))
    return no_such_task(id);
  if (auto spec = spec_reader{}.read(view, id)) {
    out.spec = std::move(*spec);
    return out;
  }
  return row->in_run() ? with_definition(view, std::move(out))
                       : no_such_task(id);
}

std::vector<proto::SpecChange>
changes_of_job(const table_view& view, const task_id& run, const task_id& job) {
  auto changed = get_change(view, job);
  if (changed.for_turns().empty())
    return {};
  auto outer = get_task(view, outermost_of(view, run));
  if (!outer || outer->job().renewed() != changed.renewed())
    return {};
  return {changed.for_turns().begin(), changed.for_turns().end()};
}

} // namespace coppice
