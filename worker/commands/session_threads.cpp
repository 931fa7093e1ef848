// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/session_threads.hpp"

#include "runtime/os/channel_pump.hpp"
#include "runtime/os/own_ports.hpp"
#include "runtime/text/utf8.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_connections = 100;

error cannot_open(const char* what) {
  return {ec::system_failure, std::string{"the node cannot open "} + what + ": "
                                + std::system_category().message(errno)};
}

void resize(const unique_fd& terminal, const proto::WindowSize& x) {
  auto cut = [](uint32_t n) {
    return static_cast<unsigned short>(std::min(n, 9'999u));
  };
  const winsize size{cut(x.rows()), cut(x.columns()), 0, 0};
  ::ioctl(terminal.get(), TIOCSWINSZ, &size);
}

unique_fd duplicate(const unique_fd& x) {
  return unique_fd{::fcntl(x.get(), F_DUPFD_CLOEXEC, 0)};
}

/// Keeps *x* open, and returns a path by which the launcher can open it.
std::string hand_over(unique_fd x, side_streams& out) {
  return "/proc/" + std::to_string(::getpid()) + "/fd/"
         + std::to_string(out.far_ends.emplace_back(std::move(x)).get());
}

result<side_streams> open_terminal(const proto::WindowSize& size) {
  side_streams out;
  out.input
    = unique_fd{::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK)};
  if (!out.input || ::unlockpt(out.input.get()) != 0)
    return cannot_open("a terminal");
  unique_fd far{
    ::ioctl(out.input.get(), TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC)};
  out.output = duplicate(out.input);
  if (!far || !out.output)
    return cannot_open("a terminal");
  resize(out.input, size);
  out.paths.set_input(hand_over(std::move(far), out));
  out.paths.set_output(out.paths.input());
  out.paths.set_errors(out.paths.input());
  out.paths.set_is_terminal(true);
  return out;
}

result<side_streams> open_pipes() {
  side_streams out;
  for (auto [own, path] : {std::pair{&out.input, out.paths.mutable_input()},
                           {&out.output, out.paths.mutable_output()},
                           {&out.errors, out.paths.mutable_errors()}}) {
    // The launcher reopens its ends by path, so they are blocking despite
    // O_NONBLOCK.
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
      return cannot_open("a pipe");
    auto far = own == &out.input ? 0 : 1;
    *own = unique_fd{ends[1 - far]};
    *path = hand_over(unique_fd{ends[far]}, out);
  }
  return out;
}

} // namespace

result<side_streams> open_side_streams(const proto::ExecOrder& x) {
  return x.has_window() ? open_terminal(x.window()) : open_pipes();
}

void serve_command(frame_mailbox& frames, side_streams streams,
                   const std::function<void()>& interrupt) {
  streams.far_ends.clear();
  auto terminal
    = streams.paths.is_terminal() ? duplicate(streams.input) : unique_fd{};
  channel_pump pump{frames};
  pump.add(0, std::move(streams.output), std::move(streams.input));
  pump.add(1, std::move(streams.errors), {});
  std::optional<proto::AttachFrame> exit;
  while (!frames.is_closed()) {
    pump.turn(-1, [&](const proto::AttachFrame& x) {
      if (x.has_window())
        resize(terminal, x.window());
      else if (x.has_interrupts())
        interrupt();
      else if (x.has_exit_status())
        exit = x;
    });
    if (exit && !pump.is_reading())
      return frames.send(*exit);
  }
}

void serve_port(frame_mailbox& frames, uint16_t port,
                const std::function<group_meter::commands()>& owners) {
  group_meter meter;
  auto processes = [&] {
    std::vector<pid_t> out;
    for (auto& [main, x] : meter.processes(owners()))
      out.insert(out.end(), x.pids.begin(), x.pids.end());
    return out;
  };
  std::string last_notice;
  auto notify = [&](const std::string& text) {
    if (std::exchange(last_notice, text) != text && !text.empty())
      frames.send(notice_frame(text));
  };
  if (auto okay = check_own_port(processes(), port); !okay)
    notify(okay.error().message);
  channel_pump pump{frames};
  while (!frames.is_closed())
    pump.turn(-1, [&](const proto::AttachFrame& x) {
      if (!x.has_opens())
        return;
      auto socket
        = pump.size() < max_connections
            ? connect_to_own_port(processes(), port)
            : error{ec::overloaded, "the limit of 100 connections is reached"};
      notify(socket ? "" : socket.error().message);
      if (socket)
        pump.add_socket(x.channel(), std::move(socket.value()));
      else
        pump.refuse(x.channel());
    });
}

proto::AttachFrame notice_frame(const std::string& text) {
  proto::AttachFrame out;
  out.set_notice(to_valid_utf8(text));
  return out;
}

proto::AttachFrame exit_frame(int status) {
  proto::AttachFrame out;
  out.set_exit_status(status);
  return out;
}

} // namespace coppice
