// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>

namespace coppice {

/// The estimated space that tasks take, with all their parts.
struct task_space {
  /// Outputs, checkpoints and logs in the store of files.
  uint64_t file_bytes = 0;
  /// Rows in the tables of the shard.
  uint64_t row_bytes = 0;
  /// Number of tasks, without their parts.
  uint64_t tasks = 0;
  /// Number of those that have inputs, whose size the shard does not know.
  uint64_t with_inputs = 0;

  /// Returns the total size, if the inputs of a task have *input_bytes*.
  uint64_t total(uint64_t input_bytes) const {
    return file_bytes + row_bytes + with_inputs * input_bytes;
  }

  task_space& operator+=(const task_space& x);
};

struct stored_results {
  /// Whether the task or one of its parts has outputs or a checkpoint. Also
  /// true if there are too many rows to rule that out.
  bool exist = false;
  task_space space;
  size_t rows_read = 0;
};

/// Measures a task with all its parts. Reads a limited number of rows, and
/// extrapolates for the other pieces.
stored_results measure_results(const table_view& view, const task_id& id,
                               const proto::TaskRow& row);

} // namespace coppice
