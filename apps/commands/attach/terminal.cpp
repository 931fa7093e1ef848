// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/terminal.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>

namespace coppice {

namespace {

std::atomic<int> signal_write_end = -1;

void write_signal_to_pipe(int number) {
  auto before = errno;
  auto byte = static_cast<char>(number);
  [[maybe_unused]] auto n = ::write(signal_write_end, &byte, 1);
  errno = before;
}

} // namespace

std::optional<proto::WindowSize> local_window_size() {
  winsize size{};
  if (!::isatty(STDIN_FILENO) || ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
    return std::nullopt;
  proto::WindowSize out;
  out.set_rows(size.ws_row);
  out.set_columns(size.ws_col);
  return out;
}

raw_terminal::raw_terminal() {
  ::tcgetattr(STDIN_FILENO, &previous_settings_);
  auto raw = previous_settings_;
  ::cfmakeraw(&raw);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
}

raw_terminal::~raw_terminal() {
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &previous_settings_);
}

signal_pipe::signal_pipe(std::initializer_list<int> signals) {
  std::signal(SIGPIPE, SIG_IGN);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
    return; // The signals then end the process, as they did.
  read_end_ = unique_fd{ends[0]};
  signal_write_end = ends[1];
  for (auto x : signals)
    if (std::signal(x, write_signal_to_pipe) == SIG_IGN)
      std::signal(x, SIG_IGN);
}

int signal_pipe::take() {
  char byte = 0;
  return ::read(read_end_.get(), &byte, 1) == 1 ? byte : 0;
}

} // namespace coppice
