// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/process_tree.hpp"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// How long a keeper waits while it cleans up after a node.
struct cleanup_timeouts {
  /// For the launcher to kill its commands. Then the launcher is killed.
  std::chrono::milliseconds launcher = std::chrono::seconds{30};
  /// For killed processes to end, until a warning is logged. A keeper that was
  /// told to stop waits no longer.
  std::chrono::milliseconds warning = std::chrono::seconds{5};
  /// For killed processes to end, until the keeper continues without that.
  std::chrono::milliseconds killed = std::chrono::seconds{30};
};

/// The keeper's side of its launcher, which may serve one node after the other.
class keeper_launcher {
public:
  /// Waits until something happens or a deadline passes, and calls `listen` and
  /// `ended` as needed. Returns whether the keeper was told to stop.
  using waiter = std::function<bool(std::chrono::steady_clock::time_point)>;

  /// Takes over a launcher that keeps commands, and makes it become this
  /// program. Without a *line* there is none.
  keeper_launcher(pid_t pid, unique_fd line, waiter wait,
                  cleanup_timeouts timeouts = {});

  // -- modifiers --------------------------------------------------------------

  /// Gives *socket* to the launcher, which is started if there is none.
  /// @param lock The lock of the data folder.
  result<> serve(int socket, int lock);

  /// Reads what the launcher has said, if anything.
  void listen();

  /// Waits until the launcher has ended, or has killed all that it does not
  /// keep. Kills the launcher if that times out.
  /// @pre Its node is gone.
  void await_clearance();

  /// Ends the launcher, and returns once no command is alive, or when waiting
  /// for that has timed out.
  void end();

  /// Closes the socket, which makes the launcher kill all commands and end.
  void dismiss();

  /// Records that its process was reaped.
  void ended();

  // -- properties -------------------------------------------------------------

  /// Returns its process; -1 if there is none.
  pid_t pid() const {
    return pid_;
  }

  /// Returns the socket to it; -1 if it is closed.
  int line() const {
    return line_.get();
  }

  /// Returns whether its node is gone, and it keeps commands for the next one.
  bool keeps() const {
    return keeps_;
  }

private:
  /// Kills what a killed launcher left behind: it has become our child.
  void end_remains();

  /// Describes a process that `end_remains` must still wait for, if any.
  std::optional<std::string> describe_pending(const survivors& left) const;

  void leave_alone(const std::vector<pid_t>& foreign);

  waiter wait_;
  cleanup_timeouts timeouts_;
  pid_t pid_ = -1;
  unique_fd line_;
  bool keeps_ = false;
  /// Processes of other users that the log has named.
  std::vector<pid_t> foreign_;
  /// Killed processes that did not end in time, and are not waited for again.
  std::vector<pid_t> stuck_;
};

} // namespace coppice
