// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/terminal.hpp"
#include "apps/slurm/child_processes.hpp"
#include "apps/terminal/terminal_command.hpp"
#include "apps/terminal/terminal_socket.hpp"
#include "runtime/attach/attach_rules.hpp"

#include <poll.h>
#include <sys/ioctl.h>

#include <array>
#include <csignal>
#include <thread>

namespace coppice {

namespace {

using terminal_socket::tag;

void send_window(const unique_fd& server) {
  winsize size{};
  ::ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
  terminal_socket::send(server, tag::window,
                        {reinterpret_cast<const char*>(&size), sizeof(size)});
}

/// Has a thread, because a command may read its input only after it could
/// write.
void send_input(const unique_fd& server, signal_pipe& resizes) {
  for (;;) {
    std::array fds{pollfd{STDIN_FILENO, POLLIN, 0},
                   pollfd{resizes.fd(), POLLIN, 0}};
    ::poll(fds.data(), fds.size(), -1);
    if (resizes.take() != 0)
      send_window(server);
    if (fds[0].revents == 0)
      continue;
    auto keys = terminal_socket::read_some(STDIN_FILENO);
    if (keys.empty() || !terminal_socket::send(server, tag::data, keys))
      return;
  }
}

} // namespace

int join_terminal(const std::string& folder) {
  // Static, because the thread uses them until the process ends.
  static const raw_terminal raw;
  static signal_pipe resizes{SIGWINCH};
  static auto server = terminal_socket::address{folder}.open(::connect);
  // The server may have only just started.
  for (auto tries = 0; !server && tries < 100; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
    server = terminal_socket::address{folder}.open(::connect);
  }
  send_window(server);
  std::thread{[] { send_input(server, resizes); }}.detach();
  while (auto x = terminal_socket::receive(server)) {
    if (x->what != tag::data)
      return x->what == tag::taken ? terminal_is_taken : terminal_has_ended;
    if (!slurm::write_fully(STDOUT_FILENO, x->data))
      break;
  }
  return 1;
}

} // namespace coppice
