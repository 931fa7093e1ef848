// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/bench/bench_session.hpp"
#include "apps/commands/bench/figure.hpp"

#include <string>

// Measurements with tasks of the kind "noop" or "exec". A measurement that
// fails cancels its unfinished tasks.

namespace coppice {

/// Keeps the workers busy with batches of tasks, and reads each outcome.
result<bench_figure> measure_task_rate(bench_session& session,
                                       const bench_options& options,
                                       const std::string& kind);

/// Runs one task at a time.
result<bench_figure> measure_latency(bench_session& session,
                                     const bench_options& options,
                                     const std::string& kind);

} // namespace coppice
