// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Passes the soft resource limits of a submitter on to a job.

#pragma once

#include "config/slurm/option_parser.hpp"

namespace coppice::slurm {

/// Returns the soft limits of this process, by names such as STACK.
variables own_limits();

/// Sets the soft limits in a list such as `STACK=8388608,NOFILE=1024`, but none
/// above its hard limit.
void set_own_limits(std::string_view list);

} // namespace coppice::slurm
