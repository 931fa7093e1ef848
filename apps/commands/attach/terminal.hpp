// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/os/unique_fd.hpp"

#include <termios.h>

#include <initializer_list>
#include <optional>

namespace coppice {

/// Returns the size of the terminal, if input and output both are one.
std::optional<proto::WindowSize> own_window();

/// While it exists, the terminal passes on each key, Ctrl-C too.
class raw_terminal {
public:
  raw_terminal();

  ~raw_terminal();

  raw_terminal(const raw_terminal&) = delete;

  raw_terminal& operator=(const raw_terminal&) = delete;

private:
  termios before_{};
};

/// Turns signals into bytes of a pipe for the rest of the process, and ignores
/// SIGPIPE. Signals that the process ignores stay ignored.
class signal_pipe {
public:
  explicit signal_pipe(std::initializer_list<int> signals);

  /// Returns a descriptor that is readable when `take` is due.
  int fd() const {
    return read_end_.get();
  }

  /// Returns the next signal that has arrived; 0 if there is none.
  int take();

private:
  unique_fd read_end_;
};

} // namespace coppice
