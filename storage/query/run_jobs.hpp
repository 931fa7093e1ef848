// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

class run_memo;

/// Jobs of a run, as its flow defines them.
class run_jobs {
public:
  /// Reads the flow of a run; returns `nullopt` if it is damaged or gone.
  static std::optional<run_jobs>
  read(const table_view& view, const task_id& run, const proto::TaskRow& row);

  /// Shows a job as waiting if the current round of its run will decide on it
  /// again.
  static void reopen(const proto::TaskRow& run, const proto::TaskRow& row,
                     proto::Task& out);

  /// Adds what the flow of a run says about a job, and the job's place in it.
  static void describe(const table_view& view, const task_id& id,
                       const proto::TaskRow& row, run_memo& memo,
                       proto::Task& out);

  /// @copydoc describe
  /// @param place Position of the job, from 0.
  void describe(uint32_t place, proto::Task& out) const;

  /// Returns the position of a job.
  /// @returns `not_found` if no job has this name.
  result<uint32_t> find(const std::string& name) const;

  /// Describes a job that has not had its turn.
  /// @param run Row of the run.
  static proto::Task unreached(const proto::TaskRow& run);

  /// Describes the task *id* if it is a job of a run and has not had its turn.
  static std::optional<proto::Task>
  find_unreached(const table_view& view, const task_id& id, run_memo& memo);

private:
  id_range ids_;

  proto::Flow flow_;

  flow_plan plan_;
};

/// Caches the jobs of the last run: tasks requested together mostly belong to
/// one run, and its flow may be long. For one view of the tables.
class run_memo {
public:
  /// Returns the jobs of a run, or null if they cannot be read.
  const run_jobs* read(const table_view& view, const task_id& run,
                       const proto::TaskRow& row);

private:
  task_id run_;

  std::optional<run_jobs> jobs_;
};

} // namespace coppice
