// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

namespace coppice {

/// Makes the kernel kill commands before the node when memory runs out.
///
/// A child shares the launcher's memory until its exec, and with it the
/// oom_score_adj. Setting the score after the exec is too late, because the
/// command may have forked. So the launcher raises its own score for as long as
/// any child has not reached its exec.
class oom_rank {
public:
  oom_rank();

  /// Sets whether the launcher, and so each new child, has a command's OOM
  /// score.
  void raise(bool is_raised);

private:
  unique_fd file_;
  /// The launcher's original oom_score_adj.
  int own_ = 0;
  /// Whether the OOM score of this process is raised to that of commands.
  bool is_raised_ = false;
};

} // namespace coppice
