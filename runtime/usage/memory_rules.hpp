// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "proto/task.pb.h"

#include <chrono>
#include <cstdint>

// How often a worker measures the memory of commands, and what it reports.

namespace coppice {

/// Returns the delay until the next measurement, so that measuring uses at most
/// 10 % of a CPU if it enforces memory limits, and otherwise 1 %.
std::chrono::nanoseconds delay_after_measuring(std::chrono::nanoseconds took,
                                               bool enforces_limits);

/// Returns the most memory that the processes of a command have used at once.
uint64_t peak_of(const proto::CommandExited& x, const proto::ExecPayload& exec);

} // namespace coppice
