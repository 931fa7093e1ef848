// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Environment variables of a task whose values the cluster never displays.

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Every job from `sbatch` or `srun` has this variable in its `env`.
inline constexpr auto slurm_uid_variable = "COPPICE_SLURM_UID";

/// Lists the private variables of a Slurm job that come from `--private-env`,
/// with a comma after each name. The others are the submitter's environment.
inline constexpr auto slurm_masked_variable = "COPPICE_SLURM_MASKED";

/// Returns *x* with a marker in place of each private value.
proto::TaskSpec hide_private_env(proto::TaskSpec x);

/// Returns whether *x* has markers in place of its private values. A stored
/// spec has them only if it comes from a backup.
bool has_omitted_values(const proto::TaskSpec& x);

/// Returns the error for running the task *id* again without its values.
error omitted_values_error(const std::string& id);

/// Returns the private values that are masked in the output of a command.
std::vector<std::string> values_to_mask(const proto::ExecPayload& x);

/// Validates the private variables. Also refuses a spec that was copied from
/// `hide_private_env`, with markers in place of the values.
result<> check_private_env(const proto::TaskSpec& x);

} // namespace coppice
