// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

#include <signal.h>

namespace coppice {

/// Delivers the signals of a keeper through a descriptor while it exists:
/// SIGCHLD, SIGTERM, and SIGINT and SIGHUP unless they are ignored when this
/// process starts, as with `nohup`.
class signal_watch {
public:
  signal_watch();

  /// Restores the original signal handling, for a fork or the next program.
  void undo();

  /// Returns the next signal, or 0.
  int next();

  int fd() const noexcept {
    return fd_.get();
  }

private:
  unique_fd fd_;
  sigset_t before_{};
};

} // namespace coppice
