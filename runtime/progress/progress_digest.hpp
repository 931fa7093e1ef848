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

/// Folds the progress lines of a command into a state of bounded size, which
/// its owner collects at its own pace.
class progress_digest {
public:
  // -- constants --------------------------------------------------------------

  /// Maximum number of checkpoint files that wait. The older ones stand in if
  /// the newest cannot be read.
  static constexpr size_t max_checkpoints = 16;

  // -- constructors, destructors, and assignment operators --------------------

  progress_digest() = default;

  /// Continues from what `state` returned.
  explicit progress_digest(const proto::ProgressState& x);

  // -- modifiers --------------------------------------------------------------

  /// Applies a line.
  /// @param now_ms Unix time in milliseconds.
  /// @returns Whether a `take_` function has something that had nothing before.
  bool add(const line_cutter::line& line, int64_t now_ms);

  /// Returns the progress if it has changed since the last call.
  std::optional<proto::Progress> take_progress();

  /// Returns the checkpoint files named since the last call, newest first.
  std::vector<std::string> take_checkpoints();

  /// Returns what is wrong with the first invalid line. Only once: a command
  /// that confuses its outputs would fill the disk.
  std::optional<std::string> take_complaint();

  /// Returns all that the `take_` functions have.
  proto::CommandNews take_news();

  /// Returns the news for somebody who has missed any of the earlier ones.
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

  bool add_truncated(const std::string& text);

  bool complain(const std::string& why);

  progress_tree tree_;
  int64_t changed_ms_ = 0;
  bool changed_ = false;
  std::vector<std::string> checkpoints_;
  /// The last checkpoint that was named, and when.
  std::string named_;
  int64_t named_ms_ = 0;

  result_given result_;
  std::optional<std::string> complaint_;
  bool has_complained_ = false;
};

} // namespace coppice
