// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/shell/line_editor.hpp"

#include "apps/shell/history_file.hpp"

#include <editline/readline.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <utility>

namespace coppice {

namespace {

/// Counts presses of Ctrl-C. The signal may arrive in any thread and at any
/// time; an event descriptor can be polled, so none is missed.
int interrupts = -1;

bool was_interrupted = false;

void on_interrupt(int) {
  auto before = errno;
  uint64_t one = 1;
  [[maybe_unused]] auto n = ::write(interrupts, &one, sizeof(one));
  errno = before;
}

/// Returns the next byte typed, or -1 at the end and after Ctrl-C.
int read_byte() {
  std::array<pollfd, 2> from{
    {{STDIN_FILENO, POLLIN, 0}, {interrupts, POLLIN, 0}}};
  while (::poll(from.data(), from.size(), -1) < 0)
    if (errno != EINTR)
      return -1;
  if (from[1].revents != 0) {
    uint64_t n = 0;
    was_interrupted = ::read(interrupts, &n, sizeof(n)) > 0;
    return -1;
  }
  unsigned char x = 0;
  return ::read(STDIN_FILENO, &x, 1) == 1 ? x : -1;
}

/// Returns the next character as a code point, as libedit expects.
int read_character(FILE*) {
  auto first = read_byte();
  if (first < 0xC0)
    return first;
  auto more = first < 0xE0 ? 1 : first < 0xF0 ? 2 : 3;
  auto point = first & (0x3F >> more);
  for (; more > 0; --more) {
    auto next = read_byte();
    if (next < 0)
      return next;
    point = point << 6 | (next & 0x3F);
  }
  return point;
}

line_editor::completer complete_with;

std::vector<std::string> matches;

char* next_match(const char*, int state) {
  static size_t place = 0;
  if (state == 0)
    place = 0;
  return place < matches.size() ? strdup(matches[place++].c_str()) : nullptr;
}

char** complete(const char* word, int, int end) {
  // Never complete file names.
  rl_attempted_completion_over = 1;
  matches = complete_with(std::string{rl_line_buffer}.substr(
    0, static_cast<size_t>(std::max(end, 0))));
  std::erase_if(matches, [&](auto& x) { return !x.starts_with(word); });
  // No blank after a folder: its path continues.
  auto is_folder = matches.size() == 1 && matches[0].ends_with('/');
  rl_completion_append_character = is_folder ? 0 : 0x20;
  return matches.empty() ? nullptr : rl_completion_matches(word, next_match);
}

} // namespace

line_editor::line_editor(std::string history, completer x)
  : history_(std::move(history)) {
  complete_with = std::move(x);
  std::setlocale(LC_CTYPE, "C.UTF-8");
  interrupts = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  struct sigaction stop{};
  stop.sa_handler = on_interrupt;
  stop.sa_flags = SA_RESTART;
  sigaction(SIGINT, &stop, nullptr);
  rl_getc_function = read_character;
  static char own_name[] = "coppice";
  rl_readline_name = own_name;
  rl_initialize();
  rl_attempted_completion_function = complete;
  static char breaks[] = " \t;";
  rl_basic_word_break_characters = breaks;
  stifle_history(max_history_lines);
  if (!history_.empty())
    read_history(history_.c_str());
}

std::optional<std::string> line_editor::read(const std::string& prompt) {
  // Discards a Ctrl-C that was meant for a command.
  uint64_t unused = 0;
  [[maybe_unused]] auto n = ::read(interrupts, &unused, sizeof(unused));
  was_interrupted = false;
  std::unique_ptr<char, decltype(&std::free)> line{readline(prompt.c_str()),
                                                   &std::free};
  if (was_interrupted) {
    std::puts("^C");
    return std::string{};
  }
  if (!line)
    return std::nullopt;
  if (*line != '\0')
    remember(line.get());
  return std::string{line.get()};
}

void line_editor::remember(const std::string& line) {
  add_history(line.c_str());
  if (history_.empty())
    return;
  // At once: a shell may end without warning, and others share the file.
  if (auto saved = add_to_history(history_, line); !saved) {
    std::fprintf(stderr, "coppice: the history is not saved: %s\n",
                 saved.error().message.c_str());
    history_.clear();
  }
}

} // namespace coppice
