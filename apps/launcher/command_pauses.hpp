// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/launcher_command.hpp"
#include "apps/launcher/process_owners.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// The commands that are frozen with SIGSTOP. Each pause has a deadline, so a
/// command resumes even if the node never asks for that.
class command_pauses {
public:
  /// Freezes a running command, or changes the deadline of its pause.
  void begin(const proto::CommandRecord& x, const process_owners& owners,
             launch_time until);

  /// Resumes a command, if it is paused. If one of its processes has not
  /// stopped yet, a later call of `end_until` does so.
  void end(uint64_t id);

  /// Ends the pauses whose time is up at *now*.
  /// @returns The next deadline.
  launch_time end_until(launch_time now);

private:
  struct pause {
    launch_time until{0};
    /// The command's process group.
    pid_t group = 0;
    /// The stopped processes, parents before their children.
    std::vector<pid_t> processes;
    /// How often the end of the pause was put off.
    int resume_retries = 0;
  };

  std::map<uint64_t, pause> all_;
};

} // namespace coppice
