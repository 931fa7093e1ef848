// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// `srun` starts a process for each node of a step, which is another `srun`, or
// stands in for one. It sends them signal N as `step_signal_offset + N`. They
// kill their tasks if it dies.

#pragma once

#include "apps/slurm/session.hpp"
#include "config/slurm/job_step.hpp"

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace coppice::slurm {

/// Returns the position of this node among those of its job.
uint32_t own_rank();

/// Returns whether tasks on several nodes write to the file that *pattern*
/// names. `run_parts` truncates those files.
bool is_shared_output(std::string_view pattern);

bool appends_output(const parsed_options& options, const variables& job);

/// Runs a step, and returns the highest exit code of its tasks.
/// @pre Signals are blocked.
command_result run_parts(const parsed_options& options, const step_plan& plan,
                         const std::vector<step_part>& parts);

/// Runs a step that has only this node: calls *run* in a child process, which
/// keeps all streams.
/// @pre Signals are blocked, and there is only one thread.
command_result run_local_part(const std::function<int()>& run);

/// Blocks all signals in the process for a part, and arranges that its tasks
/// are killed if its parent dies.
void follow_parent();

} // namespace coppice::slurm
