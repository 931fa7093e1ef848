// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/signal_watch.hpp"

#include <sys/signalfd.h>
#include <unistd.h>

namespace coppice {

namespace {

bool is_ignored(int number) {
  struct sigaction now{};
  return sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

} // namespace

signal_watch::signal_watch() {
  // If SIGCHLD is inherited as ignored, the kernel reaps children itself.
  signal(SIGCHLD, SIG_DFL);
  // The node must keep running if the reader of its output goes away.
  signal(SIGPIPE, SIG_IGN);
  sigset_t watched;
  sigemptyset(&watched);
  // Always watched, because they are how a node is stopped.
  for (auto x : {SIGCHLD, SIGTERM})
    sigaddset(&watched, x);
  // A signalfd delivers a blocked signal even if it is ignored.
  for (auto x : {SIGINT, SIGHUP})
    if (!is_ignored(x))
      sigaddset(&watched, x);
  sigprocmask(SIG_BLOCK, &watched, &before_);
  fd_ = unique_fd{signalfd(-1, &watched, SFD_NONBLOCK | SFD_CLOEXEC)};
}

void signal_watch::undo() {
  fd_.reset();
  signal(SIGPIPE, SIG_DFL);
  sigprocmask(SIG_SETMASK, &before_, nullptr);
}

int signal_watch::next() {
  signalfd_siginfo info{};
  return read(fd_.get(), &info, sizeof(info)) == sizeof(info)
           ? static_cast<int>(info.ssi_signo)
           : 0;
}

} // namespace coppice
