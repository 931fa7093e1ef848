// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/backfill/backfill_plan.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace coppice {

/// Fetches the runs of *flow*'s product whose idempotency keys are in a range.
cli_result<std::vector<keyed_run>>
fetch_keyed_runs(context& ctx, const std::string& flow, proto::KeyRange keys);

/// How a backfill starts its runs.
struct backfill_run_options {
  std::string flow;
  /// Maximum number of runs in progress.
  size_t parallel = 1;
  /// The command line that cancels the backfill's runs, shown as a hint.
  std::string cancel_command;
};

/// Cancels the runs of a plan that have not ended.
exit_code cancel_backfill(context& ctx, const backfill_plan& plan, bool json);

/// Carries out a plan: starts its runs, waits for them, and prints a line for
/// each due time.
exit_code run_backfill(context& ctx, const backfill_plan& plan,
                       const backfill_run_options& options);

} // namespace coppice
