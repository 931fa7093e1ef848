// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Turns the arguments of `flow start` into a request.

namespace coppice {

struct start_options {
  /// Has the name of the stored flow, unless there is a *file*.
  proto::StartFlowRequest request;
  std::string file{};

  /// The values of `--table`: FILE or JOB=FILE.
  std::vector<std::string> tables{};

  /// See `FlowJob.table_comments`; absent: as in the flow.
  std::optional<bool> table_comments{};

  /// The values of `--input`: the source for each name.
  std::map<std::string, std::string> inputs{};
};

/// Reads the file and the tables, and stores the inputs. Prints errors.
cli_result<proto::StartFlowRequest> make_start_request(context& ctx,
                                                       const start_options& x);

/// A run that has not been submitted.
struct unsubmitted_run {
  /// Has no `run_as`.
  proto::TaskSpec spec;
  /// The member who owns the stored flow, and so the run; empty: the run would
  /// belong to the caller.
  std::string member{};
};

/// Returns the run that a manager would make of `make_start_request`.
cli_result<unsubmitted_run> make_unsubmitted_run(context& ctx,
                                                 const start_options& x);

} // namespace coppice
