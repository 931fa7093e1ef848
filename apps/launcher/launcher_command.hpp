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

class log_pump;

/// Time since boot, see `read_boot_time`.
using launch_time = std::chrono::nanoseconds;

/// A command, from its start until it is forgotten. Owned by the launcher.
struct launcher_command {
  launcher_command() = default;

  /// Restores a command that `save_for_exec` has saved.
  explicit launcher_command(const proto::LauncherEstate::Item& x);

  /// Saves the command before the launcher execs a new binary, and keeps its
  /// descriptors open across the exec.
  proto::LauncherEstate::Item save_for_exec() const;

  /// Reads a limited amount from the progress pipe, so that a command that
  /// writes endlessly does not starve the others.
  /// @returns The number of bytes read; 0 if the pipe has no writers, -1 if it
  ///          is empty.
  ssize_t read_progress(const log_pump& logs);

  /// Reads what is in the progress pipe.
  /// @returns Whether a process can still write to it.
  bool drain_progress(const log_pump& logs);

  /// Parses a last progress line that has no line feed, and adds the command's
  /// result to its exit report.
  void end_progress();

  bool is_over() const {
    return record.phase() == proto::CommandRecord::OVER;
  }

  /// Returns whether the command keeps running after its node process exits.
  bool is_kept() const {
    return !record.note().empty();
  }

  /// Maximum number of bytes that one `read_progress` reads.
  static constexpr ssize_t read_bytes = 8 << 10;

  proto::CommandRecord record;
  /// Pipe from the child: its exec closes the pipe, or it reports why it
  /// failed.
  unique_fd exec_status;
  /// Shared with the child until that execs or exits.
  std::unique_ptr<child_setup> setup;
  /// Read end of the progress pipe. Open until the command is over, because its
  /// processes can open the pipe again through /proc.
  unique_fd progress;
  /// Identity of the command's output pipe; unknown after an exec of the
  /// launcher.
  std::optional<file_id> log;
  output_probe probe;
  line_cutter lines;
  progress_digest digest;
  /// The current node process receives this command's events.
  bool is_watched = false;
  /// There is a progress update that has not been sent to the node yet.
  bool has_update = false;
  /// Earliest time for the next progress update.
  launch_time next_update_at{0};
  /// When `advance_end` is due.
  launch_time check_at = launch_time::max();
};

} // namespace coppice
