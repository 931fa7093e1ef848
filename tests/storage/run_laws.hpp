// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/storage/machine.hpp"
#include "tests/storage/work_laws.hpp"

namespace coppice::test {

/// Checks the invariants of the task rows for runs that are queued or missed
/// their start deadline.
/// @param max_row_bytes The actions of users need more.
inline void check_run_laws(const table_view& view, size_t max_row_bytes = 128) {
  for_each_task(view, {}, 0, [&](const task_id& id, const proto::TaskRow& row) {
    auto& job = row.job();
    if (job.queued_ms() != 0)
      demand(job.flow() && row.state() == proto::LEASED
               && job.waiting() + job.leased() == 0,
             "only an active run without active jobs is queued");
    demand(job.renewed() <= row.attempt(), "a spec is renewed for a round");
    auto ends = row.gang().own_end().ByteSizeLong()
                + row.gang().deciding_end().ByteSizeLong();
    auto texts = row.warning().size() + row.piece_name().size();
    auto notes = row.notes().ByteSizeLong() + job.digests().ByteSizeLong();
    demand(row.ByteSizeLong() - texts - notes - ends <= max_row_bytes,
           "a row is small, apart from texts, notes and the ends of ranks");
    auto run = row.in_run() ? get_parent(view, id, row) : std::nullopt;
    if (run && run->reason() == proto::TOO_LATE && run->attempt() == 1)
      demand(row.has_job() || row.tries() == 0, "no job of a late run has run");
    return true;
  });
  check_work_laws(view);
}

} // namespace coppice::test
