// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/relay.hpp"

#include "runtime/os/channel_pump.hpp"
#include "runtime/text/utf8.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <system_error>

namespace coppice {

namespace {

unique_fd duplicate_fd(int fd) {
  return unique_fd{::fcntl(fd, F_DUPFD_CLOEXEC, 3)};
}

/// Forwards a signal that this process received to the remote command.
/// @returns False if the signal means that this process should exit.
bool pass_signal(int number, frame_mailbox& to) {
  proto::AttachFrame frame;
  if (number == SIGINT)
    frame.set_interrupts(true);
  else if (number == SIGWINCH)
    *frame.mutable_window() = local_window_size().value_or(proto::WindowSize{});
  else
    return false;
  to.send(std::move(frame));
  return true;
}

} // namespace

exec_end relay_command(frame_mailbox& frames, signal_pipe& signals) {
  channel_pump pump{frames};
  auto input = duplicate_fd(STDIN_FILENO);
  if (auto end = frame_for(0); !input) {
    end.set_ends(true);
    frames.send(end);
  }
  pump.add(0, std::move(input), duplicate_fd(STDOUT_FILENO));
  pump.add(1, {}, duplicate_fd(STDERR_FILENO));
  exec_end out;
  while (!frames.is_closed() && (!out.status || pump.is_writing())) {
    pump.turn(signals.fd(), [&](const proto::AttachFrame& x) {
      if (x.has_notice())
        out.notices.push_back(x.notice());
      else if (x.has_exit_status())
        out.status = x.exit_status();
    });
    while (auto number = signals.take())
      if (!pass_signal(number, frames))
        return {128 + number, {}, true};
    if (auto why = pump.write_error())
      return {
        static_cast<int>(exec_failed),
        {"cannot write the output: " + std::system_category().message(why)},
        true};
  }
  return out;
}

void request_terminal(proto::ExecOrder& to) {
  auto window = local_window_size();
  if (!window)
    return;
  *to.mutable_window() = *window;
  auto* name = std::getenv("TERM"); // NOLINT(concurrency-mt-unsafe)
  to.set_terminal(clean_utf8(name ? name : "dumb", 64));
}

} // namespace coppice
