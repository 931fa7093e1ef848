// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <optional>

namespace coppice {

/// Finds the tasks whose backoff or delay has ended. It also corrects the due
/// times of tasks that wait for a date, because state time stands still without
/// a leader, and people set clocks.
class due_dates {
public:
  /// Maximum number of tasks that one command checks or queues.
  static constexpr size_t max_tasks = 1'000;

  struct moment {
    int64_t state_ms = 0;
    int64_t wall_ms = 0;
  };

  /// Returns the next command. If it names tasks, all further commands are
  /// empty until `on_outcome`.
  proto::WakeCommand next(const table_view& view, moment now);

  void on_outcome() {
    is_proposing_ = false;
  }

private:
  void add_moved(const table_view& view, moment now, proto::WakeCommand& out);

  /// Wall clock minus state time when the last review of dates began.
  std::optional<int64_t> shift_ms_;

  /// Where that review continues; absent if it is complete.
  std::optional<due_task> position_;

  bool is_proposing_ = false;
};

} // namespace coppice
