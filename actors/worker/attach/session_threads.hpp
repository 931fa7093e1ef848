// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The threads that copy the bytes of sessions on a worker.

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/frame_mailbox.hpp"
#include "runtime/os/process_meter.hpp"

#include <functional>
#include <vector>

namespace coppice {

/// The pipes or the terminal of a command beside a task.
struct side_streams {
  /// The ends of this process.
  unique_fd input;
  unique_fd output;
  unique_fd errors;

  /// The ends of the command, which must stay open until it has started.
  std::vector<unique_fd> far_ends;

  /// Names those for the launcher.
  proto::CommandStreams paths;
};

result<side_streams> open_side_streams(const proto::ExecOrder& x);

/// Connects a command to its client until *frames* is closed. A frame with the
/// exit status, posted there, is passed on after all output.
/// @param interrupt Sends the command SIGINT.
void serve_command(frame_mailbox& frames, side_streams streams,
                   const std::function<void()>& interrupt);

/// Connects a client to a port until *frames* is closed.
/// @param owners Returns the commands whose processes may listen there.
void serve_port(frame_mailbox& frames, uint16_t port,
                const std::function<group_meter::commands()>& owners);

proto::AttachFrame notice_frame(const std::string& text);

proto::AttachFrame exit_frame(int status);

} // namespace coppice
