// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper_launcher.hpp"

#include "apps/keeper/keeper_log.hpp"
#include "apps/launcher/keeper_line.hpp"
#include "apps/launcher/launcher.hpp"
#include "apps/launcher/process_tree.hpp"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

using std::chrono::steady_clock;

/// Describes a process for messages.
std::string describe_process(pid_t pid) {
  return "process " + std::to_string(pid) + " (" + process_name(pid) + ")";
}

error launcher_failure(const std::string& what) {
  return {ec::system_failure, "cannot " + what + ": " + std::strerror(errno)};
}

} // namespace

keeper_launcher::keeper_launcher(pid_t pid, unique_fd line, waiter wait,
                                 cleanup_timeouts timeouts)
  : wait_(std::move(wait)),
    timeouts_(timeouts),
    pid_(line ? pid : -1),
    control_socket_(std::move(line)),
    keeps_(control_socket_
           && send_keeper_opcode(control_socket_.get(), keeper_opcode::renew)) {
  // nop
}

result<> keeper_launcher::serve(int socket, int lock) {
  if (std::exchange(keeps_, false)) {
    if (send_keeper_opcode(control_socket_.get(), keeper_opcode::next_node,
                           socket))
      return ok();
    auto why = launcher_failure("reach the launcher");
    dismiss();
    return why;
  }
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return launcher_failure("make a socket pair");
  control_socket_ = unique_fd{ends[0]};
  unique_fd other_end{ends[1]};
  auto keeper = getpid();
  pid_ = fork();
  if (pid_ == 0)
    _exit(run_launcher({socket, other_end.get(), lock, keeper}));
  return pid_ > 0 ? ok() : result<>{launcher_failure("fork the launcher")};
}

void keeper_launcher::listen() {
  auto x = control_socket_ ? receive_keeper_opcode(control_socket_.get())
                           : std::nullopt;
  if (x && x->word == keeper_opcode::keeps)
    keeps_ = true;
  if (x && x->word == keeper_opcode::closed)
    dismiss();
}

void keeper_launcher::await_clearance() {
  auto deadline = steady_clock::now() + timeouts_.launcher;
  while (pid_ > 0 && !keeps_ && steady_clock::now() < deadline)
    wait_(deadline);
  if (pid_ <= 0 || keeps_)
    return;
  keeper_log("warn", "killing the launcher: it does not stop");
  kill(pid_, SIGKILL);
  ended();
}

void keeper_launcher::end() {
  dismiss();
  await_clearance();
  kill_leftover_processes();
}

void keeper_launcher::kill_leftover_processes() {
  auto begin = steady_clock::now();
  auto warned = false;
  auto left = kill_descendants();
  while (auto pending = describe_pending(left)) {
    auto waited = steady_clock::now() - begin;
    if (waited >= timeouts_.warning && !std::exchange(warned, true))
      keeper_log("warn", "waiting for " + *pending);
    auto is_stopping = wait_(steady_clock::now() + 5ms);
    if (waited >= (is_stopping ? timeouts_.warning : timeouts_.killed)) {
      keeper_log("error", "no longer waiting for " + *pending);
      break;
    }
    left = kill_descendants();
  }
  stuck_ = std::move(left.dying);
  warn_of_foreign_processes(left.foreign);
}

std::optional<std::string>
keeper_launcher::describe_pending(const survivors& left) const {
  for (auto pid : left.dying)
    if (std::ranges::count(stuck_, pid) == 0)
      return describe_process(pid)
             + ", which was killed but does not end: it may hang on a disk or "
               "a network";
  if (left.is_incomplete)
    return "processes that are not visible in /proc, and so cannot be killed";
  return std::nullopt;
}

void keeper_launcher::warn_of_foreign_processes(
  const std::vector<pid_t>& foreign) {
  auto known = std::exchange(foreign_, foreign);
  for (auto pid : foreign)
    if (std::ranges::count(known, pid) == 0)
      keeper_log(
        "warn",
        "leaves " + describe_process(pid)
          + " alone: it belongs to another user, so this node may not kill it");
}

void keeper_launcher::dismiss() {
  control_socket_.reset();
  keeps_ = false;
}

void keeper_launcher::ended() {
  dismiss();
  pid_ = -1;
}

} // namespace coppice
