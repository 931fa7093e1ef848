// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

namespace coppice {

/// Makes the kernel kill commands before the node when memory runs out.
///
/// A child shares the launcher's memory until its exec, and with it the rank.
/// Afterwards it is too late: the command may have forked. So the launcher
/// itself has the rank of a command for as long as any child is in that state.
class oom_rank {
public:
  oom_rank();

  /// Sets whether the launcher, and so each new child, ranks as a command.
  void raise(bool is_raised);

private:
  unique_fd file_;
  int own_ = 0;
  bool is_raised_ = false;
};

} // namespace coppice
