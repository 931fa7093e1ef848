// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/cli/ctrl_c.hpp"
#include "proto/task.pb.h"

#include <csignal>
#include <string>

// `run --follow`: a task behaves like a local command.

namespace coppice {

/// Exit code of `run --follow` when Coppice fails rather than the command. The
/// CLI's usual codes could be mistaken for those of the command.
inline constexpr auto follow_failed = static_cast<exit_code>(125);

/// Returns the exit code that a shell would give for an ended task.
exit_code exit_code_of(const proto::Task& x);

/// Makes *spec* keep its streams apart, if those of this process are apart.
void mirror_streams(proto::TaskSpec& spec);

/// Follows one task. While this object exists, the first Ctrl-C cancels the
/// task, and the second ends the process. Only one object may exist at a time.
class run_follower {
public:
  explicit run_follower(context& ctx);

  /// Prints the output of all attempts until the task has ended, then why it
  /// failed if it did.
  /// @param quiet Leaves out the headings of attempts and pieces.
  exit_code follow(const std::string& id, bool quiet);

  /// Returns whether the task has succeeded, even if its output is flawed.
  bool has_succeeded() const {
    return has_succeeded_;
  }

private:
  void cancel_if_interrupted(const std::string& id);

  exit_code outcome(const std::string& id);

  context& ctx_;
  deferred_ctrl_c ctrl_c_;
  bool has_cancelled_ = false;
  bool has_succeeded_ = false;
};

} // namespace coppice
