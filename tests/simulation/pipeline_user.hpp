// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Starts a run of a pipeline by sample. A fiber then edits the pipeline, runs
/// each version as a new run or a retry, and checks each round.
/// @param fault_time How long that fiber may also change leaders.
void start_pipeline_user(cluster& target, user_record& self,
                         duration fault_time);

} // namespace coppice::sim
