// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/flow/job_maker.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// A job of a run whose turn has come.
struct job_turn {
  task_id run;
  proto::JobTurn turn;
  /// Encoded spec; empty if the job is skipped.
  std::string spec;
  /// The spec lacks the outputs of earlier jobs; see `gather_inputs`.
  bool awaits_outputs = false;
};

/// Turns *x* into a failure of the job, for a reason that no retry can fix.
void refuse(proto::JobTurn& x, const std::string& why);

/// Words the proposals for the current round of a run.
struct run_proposals {
  const table_view& view;
  const task_id& id;
  const proto::TaskRow& run;
  const job_maker& maker;

  /// @param work See `job_maker::make`.
  job_turn make_turn(const job_decision& x, size_t& work) const;

  /// Ends the round by the outcome of its jobs.
  /// @param attempts Maximum number of rounds that start automatically.
  proto::FinishCommand::Item
  make_end(uint32_t attempts, const std::vector<uint32_t>& failed) const;

  /// Adds the cause of the job that failed first, or that a timeout stopped.
  void add_cause(const std::vector<uint32_t>& failed,
                 proto::FinishCommand::Item& out) const;

  /// Ends the round with a given outcome.
  proto::FinishCommand::Item end_as(proto::TaskState state,
                                    proto::Reason why) const;

  proto::FinishCommand::Item fail(proto::Reason why, const char* code,
                                  const std::string& message) const;

  /// Describes an end to the triggers.
  proto::RunEnd describe(const proto::FinishCommand::Item& end) const;
};

} // namespace coppice
