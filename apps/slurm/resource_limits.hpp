// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Passes soft resource limits and the umask on to a job or a step.

#pragma once

#include "config/slurm/option_parser.hpp"

namespace coppice::slurm {

/// Returns the soft limits of this process, by names such as STACK.
variables own_limits();

/// Writes the soft limits and the umask of this process into *job*.
void export_own_limits(variables& job);

/// Sets the umask and the soft limits in *job*, but none above its hard limit.
void set_own_limits(const variables& job);

} // namespace coppice::slurm
