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

/// The pipes or the terminal of a command that `coppice exec` runs next to a
/// task.
struct side_streams {
  /// The ends that the node reads and writes.
  unique_fd input;
  unique_fd output;
  unique_fd errors;

  /// The command's ends, which must stay open until the command has started.
  std::vector<unique_fd> far_ends;

  /// The paths by which the launcher opens `far_ends`.
  proto::CommandStreams paths;
};

/// Opens a pseudo-terminal if *x* has a window size, and pipes otherwise.
result<side_streams> open_side_streams(const proto::ExecOrder& x);

/// Copies data between a command and its client until *frames* is closed. An
/// exit status that is posted to *frames* is sent after all output.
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
