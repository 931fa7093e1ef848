// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/work_rows.hpp"
#include "tests/storage/machine.hpp"

#include <cstddef>

namespace coppice::test {

inline size_t count_table_rows(const table_view& view, table where) {
  size_t n = 0;
  table_cursor cursor{view, where};
  for (auto row = cursor.seek({}); row; row = cursor.next())
    ++n;
  return n;
}

/// Checks the counts of a job with turns, and that no other task has an id of
/// its pieces.
inline void check_turn_counts(const table_view& view, const task_id& id,
                              const proto::TaskRow& row) {
  proto::JobRow found;
  auto pieces = parts_of(id, row);
  for_each_task(view, pieces.before(), id.product, [&](auto& piece, auto& x) {
    if (!pieces.contains(piece))
      return false;
    demand(job_of(piece, x) == id, "the ids of pieces belong to one job");
    auto has_succeeded = x.state() == proto::SUCCEEDED;
    found.set_waiting(found.waiting() + (x.state() == proto::WAITING));
    found.set_leased(found.leased() + (x.state() == proto::LEASED));
    found.set_succeeded(found.succeeded() + has_succeeded);
    found.set_reused(found.reused()
                     + (has_succeeded && x.reason() == proto::REUSED));
    found.set_failed(found.failed()
                     + (has_failed(x.state()) && x.round() == row.attempt()));
    return true;
  });
  auto& job = row.job();
  demand(found.waiting() == job.waiting() && found.leased() == job.leased()
           && found.succeeded() == job.succeeded()
           && found.reused() == job.reused() && found.failed() == job.failed(),
         "a job with turns counts its pieces");
  demand(job.waiting() + job.leased() == 0 || row.state() == proto::LEASED,
         "a job with turns ends last");
}

/// Checks the tables "work", "reuse" and "piece_name".
inline void check_work_laws(const table_view& view) {
  size_t work_rows = 0;
  size_t indexed = 0;
  size_t named = 0;
  for_each_task(view, {}, 0, [&](const task_id& id, const proto::TaskRow& row) {
    if (row.job().has_turns())
      check_turn_counts(view, id, row);
    if (row.in_run())
      work_rows += get_former_pieces(view, id).size();
    if (!row.has_work())
      return true;
    ++work_rows;
    named += !row.piece_name().empty();
    auto work = get_work(view, id);
    demand(
      work.has_origin()
        == (row.state() == proto::SUCCEEDED && row.reason() == proto::REUSED),
      "only reused work has an origin");
    if (!work.has_indexed_ms())
      return true;
    ++indexed;
    demand(valid_outputs(view, id, row).has_value() && !work.is_changed()
             && get_attempt(view, id, row.attempt())->warning().empty(),
           "only a sound success with outputs is indexed");
    demand(find_reusable(view, id.product, work.key().id()).has_value(),
           "an indexed success is found");
    return true;
  });
  demand(count_table_rows(view, table::work) == work_rows,
         "a task knows whether it has a row in 'work'");
  demand(count_table_rows(view, table::reuse) == indexed,
         "each row of the index has a task");
  demand(count_table_rows(view, table::piece_name) <= named,
         "each name has a piece");
}

} // namespace coppice::test
