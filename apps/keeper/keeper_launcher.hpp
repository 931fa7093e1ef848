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
  /// Time for the launcher to kill its commands, before the keeper kills it.
  std::chrono::milliseconds launcher = std::chrono::seconds{30};
  /// Time for killed processes to exit before a warning is logged. A keeper
  /// that is shutting down waits no longer than this.
  std::chrono::milliseconds warning = std::chrono::seconds{5};
  /// Time for killed processes to exit before the keeper stops waiting.
  std::chrono::milliseconds killed = std::chrono::seconds{30};
};

/// The keeper's handle on its launcher process. The launcher can outlive a node
/// process and serve the next one.
class keeper_launcher {
public:
  /// Waits until something happens or a deadline passes, and calls `listen` and
  /// `ended` as needed. Returns whether the keeper was told to stop.
  using waiter = std::function<bool(std::chrono::steady_clock::time_point)>;

  /// Takes over a running launcher that has kept its commands, and tells it to
  /// exec the keeper's binary. If the socket *line* is invalid, there is no
  /// launcher yet.
  keeper_launcher(pid_t pid, unique_fd line, waiter wait,
                  cleanup_timeouts timeouts = {});

  // -- modifiers --------------------------------------------------------------

  /// Passes a new node's *socket* to the launcher; starts a launcher if needed.
  /// @param lock The lock of the data folder.
  result<> serve(int socket, int lock);

  /// Reads a pending message from the launcher, if any.
  void listen();

  /// Waits until the launcher has exited, or has killed all commands that it
  /// does not keep for the next node. Kills the launcher if that times out.
  /// @pre The node process has exited.
  void await_clearance();

  /// Ends the launcher, and returns once no command is alive, or when waiting
  /// for that has timed out.
  void end();

  /// Closes the socket, which makes the launcher kill all commands and end.
  void dismiss();

  /// Records that the launcher process was reaped.
  void ended();

  // -- properties -------------------------------------------------------------

  /// Returns the launcher's pid; -1 if there is no launcher.
  pid_t pid() const {
    return pid_;
  }

  /// Returns the socket to the launcher; -1 if it is closed.
  int line() const {
    return control_socket_.get();
  }

  /// Returns whether the launcher is keeping commands for the next node
  /// process.
  bool keeps() const {
    return keeps_;
  }

private:
  /// Kills the processes that a killed launcher left behind, which have become
  /// children of the keeper.
  void kill_leftover_processes();

  /// Describes a process that `kill_leftover_processes` must still wait for.
  std::optional<std::string> describe_pending(const survivors& left) const;

  void warn_of_foreign_processes(const std::vector<pid_t>& foreign);

  waiter wait_;
  cleanup_timeouts timeouts_;
  pid_t pid_ = -1;
  unique_fd control_socket_;
  /// Whether the launcher is keeping commands for the next node process.
  bool keeps_ = false;
  /// Processes of other users that were already logged, so each is logged once.
  std::vector<pid_t> foreign_;
  /// Killed processes that did not end in time, and are not waited for again.
  std::vector<pid_t> stuck_;
};

} // namespace coppice
