// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/command_child.hpp"
#include "apps/launcher/late_outputs.hpp"
#include "apps/launcher/process_tree.hpp"
#include "proto/launcher.pb.h"
#include "runtime/os/line_cutter.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/progress/progress_digest.hpp"

#include <chrono>
#include <memory>
#include <optional>

namespace coppice {

/// Time since boot, see `read_boot_time`.
using launch_time = std::chrono::nanoseconds;

/// A command, from its start until it is forgotten. Owned by the launcher.
struct launcher_command {
  launcher_command() = default;

  /// Continues with a command that `bequeath` has saved.
  explicit launcher_command(const proto::LauncherEstate::Item& x);

  /// Saves the command for the next program, and keeps its descriptors open for
  /// that one.
  proto::LauncherEstate::Item bequeath() const;

  /// Reads a limited amount from the progress pipe, so that a command that
  /// writes endlessly does not starve the others.
  /// @returns The number of bytes; 0 if nobody can write, -1 if it is empty.
  ssize_t read_progress();

  /// Reads what is in the progress pipe.
  /// @returns Whether a process can still write to it.
  bool drain_progress();

  /// Ends a last line that has no line feed, and adds the result to the exit.
  void end_progress();

  bool is_over() const {
    return record.phase() == proto::CommandRecord::OVER;
  }

  /// Returns whether it outlives its node.
  bool is_kept() const {
    return !record.note().empty();
  }

  /// Bytes that `read_progress` takes at most.
  static constexpr ssize_t read_bytes = 8 << 10;

  proto::CommandRecord record;
  /// Open until the exec, which either closes it or reports why it failed.
  unique_fd exec_status;
  /// In use by the child until its exec or its end.
  std::unique_ptr<child_setup> setup;
  /// Read end of the progress pipe. Open until the command is over, because its
  /// processes can open the pipe again through /proc.
  unique_fd progress;
  /// The pipe to its log; not known after an exec of the launcher.
  std::optional<file_id> log;
  output_probe probe;
  line_cutter lines;
  progress_digest digest;
  /// The current node gets its events.
  bool is_watched = false;
  bool has_news = false;
  /// Earliest time for the next news.
  launch_time news_at{0};
  /// When `advance_end` is due.
  launch_time check_at = launch_time::max();
};

} // namespace coppice
