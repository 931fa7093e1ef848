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
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// The decision to start or skip one job of a run.
struct job_turn {
  task_id run;
  proto::JobTurn turn;
  /// Encoded spec; empty if the job is skipped.
  std::string spec;
  /// The outputs of earlier jobs or the key must still be added; see
  /// `gather_turn`.
  bool awaits_outputs = false;
  /// For the key.
  std::string owner{};
  /// Number of jobs for which it reserves ids if it gets new pieces.
  size_t later_steps = 0;
  /// The job's spec from an earlier round, if its inputs must be compared.
  std::optional<proto::TaskSpec> earlier_spec{};
};

/// Turns *x* into a failure of the job, for a reason that no retry can fix.
void refuse(proto::JobTurn& x, const std::string& why);

void refuse(proto::PieceTurn& x, const std::string& why);

/// Builds the commands to propose for the current round of a run.
struct run_proposals {
  const table_view& view;
  const task_id& id;
  const proto::TaskRow& run;
  const job_maker& maker;

  /// @param work See `job_maker::make`.
  job_turn make_turn(const run_graph& graph, const job_decision& x,
                     size_t& work) const;

  /// Adds the spec of a job whose rule holds, or the reason why it has none.
  /// @param each See `run_graph::rule`.
  void add_spec(const job_decision& x, const std::vector<uint32_t>& each,
                job_turn& out, size_t& work) const;

  /// Returns the command that ends the round, based on the outcomes of its
  /// jobs.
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

  /// Describes the end of the run for the triggers that wait for it.
  proto::RunEnd describe(const proto::FinishCommand::Item& end) const;
};

} // namespace coppice
