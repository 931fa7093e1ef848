// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <csignal>

namespace coppice {

/// While this object exists, the first Ctrl-C is only recorded, and the second
/// ends the process. Only one object may exist at a time.
class deferred_ctrl_c {
public:
  /// @param notice Written to standard error at the first Ctrl-C. It must live
  ///               as long as this object.
  explicit deferred_ctrl_c(const char* notice);

  /// Raises SIGINT if Ctrl-C was pressed. A shell script continues after Ctrl-C
  /// unless its current command dies of that signal.
  ~deferred_ctrl_c();

  deferred_ctrl_c(const deferred_ctrl_c&) = delete;

  deferred_ctrl_c& operator=(const deferred_ctrl_c&) = delete;

  static bool was_pressed();

private:
  struct sigaction previous_action_{};
};

} // namespace coppice
