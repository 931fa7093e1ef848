// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/init_process.hpp"

#include "apps/keeper/keeper_notify.hpp"
#include "apps/keeper/signal_watch.hpp"
#include "apps/keeper/succession.hpp"
#include "apps/launcher/process_tree.hpp"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>
#include <optional>
#include <string>

namespace coppice {

namespace {

constexpr auto notify_variable = "NOTIFY_SOCKET";

/// Relays messages, since a service manager may listen only to its own child.
class notify_relay {
public:
  notify_relay() {
    if (!std::getenv(notify_variable))
      return;
    fd_ = unique_fd{
      socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
    sockaddr_un own{};
    own.sun_family = AF_UNIX;
    auto* address = reinterpret_cast<sockaddr*>(&own);
    // Without a name the kernel picks one, which starts with a zero byte.
    if (bind(fd_.get(), address, sizeof(own.sun_family)) != 0)
      return;
    socklen_t size = sizeof(own);
    getsockname(fd_.get(), address, &size);
    constexpr auto front = offsetof(sockaddr_un, sun_path) + 1;
    if (size > front)
      name_ = "@" + std::string{own.sun_path + 1, size - front};
  }

  /// Makes this process send its messages to the relay.
  void use() const {
    if (!name_.empty())
      setenv(notify_variable, name_.c_str(), 1);
  }

  void pass_on() const {
    std::array<char, 4096> text{};
    while (recv(fd_.get(), text.data(), text.size() - 1, 0) > 0) {
      notify_service_manager(text.data());
      text.fill('\0');
    }
  }

  int fd() const {
    return fd_.get();
  }

private:
  unique_fd fd_;
  std::string name_;
};

/// Reaps all children that have ended.
/// @returns How *child* ended, if it did.
std::optional<int> reap(pid_t child) {
  std::optional<int> result;
  auto status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
    if (pid == child)
      result
        = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return result;
}

int stand_in_for(pid_t child, signal_watch& signals,
                 const notify_relay& relay) {
  for (;;) {
    // poll ignores negative descriptors.
    std::array<pollfd, 2> fds{pollfd{signals.fd(), POLLIN, 0},
                              pollfd{relay.fd(), POLLIN, 0}};
    poll(fds.data(), fds.size(), -1);
    relay.pass_on();
    while (auto number = signals.next())
      if (number != SIGCHLD)
        kill(child, number);
    if (auto code = reap(child)) {
      relay.pass_on();
      return *code;
    }
  }
}

} // namespace

int run_below_init(const std::function<int()>& inner) {
  auto self = getpid();
  auto strangers = children_of(self);
  std::erase(strangers, inherited_launcher());
  if (self != 1 && strangers.empty())
    return inner();
  signal_watch signals;
  notify_relay relay;
  auto child = fork();
  if (child > 0)
    return stand_in_for(child, signals, relay);
  signals.undo();
  if (child < 0)
    return inner();
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The parent may have died before the line above.
  if (getppid() != self)
    return 1;
  relay.use();
  return inner();
}

} // namespace coppice
