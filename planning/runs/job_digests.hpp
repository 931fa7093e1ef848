// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

// Digests by which the leader sees whether a job has given or done the same as
// before.

namespace coppice {

/// Returns what stands for the work of a task that has succeeded, in the keys
/// of the jobs that wait for it.
std::string name_origin(const proto::WorkOrigin& x);

/// Adds the work of one more job or piece to a digest, which starts empty. The
/// order makes no difference, so that moving a row reruns nothing.
std::string extend_digest(std::string_view digest, std::string_view next);

/// Returns the digest of the outputs and the result of a job that has ended.
std::string digest_of_end(const table_view& view, const task_id& id,
                          const proto::TaskRow& row);

/// Returns the round since which a job of a run has had its current outcome.
uint32_t round_of_outcome(const table_view& view, const task_id& id,
                          const proto::TaskRow& row);

/// Returns `work_context::awaited` for a job that waits for these jobs of a
/// run. It also covers what the run itself has waited for.
std::string digest_of_awaited(const table_view& view, const task_id& run,
                              const proto::TaskRow& row,
                              std::span<const uint32_t> places);

/// Extends the digests of a job's pieces by the next piece.
void add_to_digests(const table_view& view, const task_id& piece,
                    proto::PieceDigests& out);

} // namespace coppice
