// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/slurm/session.hpp"

namespace coppice::slurm {

/// Runs `scontrol update`.
/// @param args Words such as `JobId=12` and `TimeLimit=1:00:00`.
command_result update_jobs(session& self, words args);

} // namespace coppice::slurm
