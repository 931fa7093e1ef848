// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/os/line_cutter.hpp"
#include "runtime/progress/progress_tree.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Accumulates the progress lines of a command in bounded memory. The owner
/// collects the updates whenever it is ready.
class progress_digest {
public:
  // -- constants --------------------------------------------------------------

  /// Maximum number of pending checkpoint files. The older ones are fallbacks
  /// in case the newest cannot be read.
  static constexpr size_t max_checkpoints = 16;

  // -- constructors, destructors, and assignment operators --------------------

  progress_digest() = default;

  /// Continues from what `state` returned.
  explicit progress_digest(const proto::ProgressState& x);

  // -- modifiers --------------------------------------------------------------

  /// Applies a line.
  /// @param now_ms Unix time in milliseconds.
  /// @param output_bytes See `OutputMark`.
  /// @returns Whether a `take_` function has an update now, and had none
  ///          before.
  bool add(const line_cutter::line& line, int64_t now_ms,
           std::optional<uint64_t> output_bytes = {});

  /// Returns the progress if it has changed since the last call.
  std::optional<proto::Progress> take_progress();

  /// Returns the checkpoint files named since the last call, newest first.
  std::vector<std::string> take_checkpoints();

  /// Returns the error for the first invalid line. Later errors are dropped,
  /// since a command that sends other output here would fill the disk with
  /// them.
  std::optional<std::string> take_complaint();

  /// Returns the updates of the three functions above, in one message.
  proto::CommandNews take_news();

  /// Returns the whole current state, for a receiver that has missed updates.
  proto::CommandNews take_summary();

  // -- properties -------------------------------------------------------------

  proto::Progress progress() const {
    return tree_.to_proto(changed_ms_);
  }

  /// Returns the result that the command gave last.
  const result_given& last_result() const {
    return result_;
  }

  /// Returns what `take_summary` needs, and the result.
  proto::ProgressState state() const;

private:
  bool add_checkpoint(std::string path, int64_t now_ms);

  /// Records a progress line that was cut off for being too long.
  bool add_truncated(const std::string& text);

  bool record_line_error(const std::string& why);

  progress_tree tree_;
  int64_t changed_ms_ = 0;
  bool changed_ = false;
  std::vector<std::string> checkpoints_;
  /// The last checkpoint that was named, and when.
  std::string named_;
  int64_t checkpoint_named_ms_ = 0;
  std::optional<uint64_t> output_bytes_;

  result_given result_;
  std::optional<std::string> line_error_;
  bool has_had_line_error_ = false;
};

} // namespace coppice
