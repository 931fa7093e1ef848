// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/backfill/backfill_plan.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Fetches the runs of *flow*'s product whose idempotency keys are in a range.
/// @param out Receives the runs; `nullopt` if the cluster is too old to list
///            them.
/// @returns Whether there was an answer; otherwise *code* is set.
bool fetch_keyed_runs(context& ctx, const std::string& flow,
                      proto::KeyRange keys,
                      std::optional<std::vector<keyed_run>>& out,
                      exit_code& code);

/// How a backfill starts its runs.
struct backfill_run_options {
  std::string flow;
  /// Maximum number of runs in progress.
  size_t parallel = 1;
  /// Gives each run a random idempotency key. That is the only way to repeat a
  /// run on a cluster that is too old to list keys.
  bool has_random_keys = false;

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
