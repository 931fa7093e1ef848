// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/os/unique_fd.hpp"

#include <termios.h>

#include <initializer_list>
#include <optional>

namespace coppice {

/// Returns the terminal's size, if standard input and output are both
/// terminals.
std::optional<proto::WindowSize> local_window_size();

/// Keeps the terminal in raw mode while this object exists, so that every key,
/// including Ctrl-C, arrives as input.
class raw_terminal {
public:
  raw_terminal();

  ~raw_terminal();

  raw_terminal(const raw_terminal&) = delete;

  raw_terminal& operator=(const raw_terminal&) = delete;

private:
  termios previous_settings_{};
};

/// A self-pipe: for the rest of the process's life, the given signals are
/// written to a pipe as bytes, and SIGPIPE is ignored. Signals that were
/// ignored before stay ignored.
class signal_pipe {
public:
  explicit signal_pipe(std::initializer_list<int> signals);

  /// Returns a descriptor that is readable when `take` has a signal to return.
  int fd() const {
    return read_end_.get();
  }

  /// Returns the next signal that has arrived; 0 if there is none.
  int take();

private:
  unique_fd read_end_;
};

} // namespace coppice
