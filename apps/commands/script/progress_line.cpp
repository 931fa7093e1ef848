// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/script/progress_line.hpp"

#include "apps/launcher/command_child.hpp"
#include "apps/render/text.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/progress/progress_tree.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <thread>

namespace coppice {

namespace {

/// Set by the launcher for every command that it starts.
constexpr const char* descriptor_variable = "COPPICE_PROGRESS_FD";

result<int> descriptor() {
  auto* value = std::getenv(descriptor_variable);
  if (value == nullptr)
    return usage_error("COPPICE_PROGRESS_FD is not set: this command is for "
                       "scripts that run as a task, see 'coppice run --help'");
  std::string_view text{value};
  auto fd = parse_number<int>(text).value_or(-1);
  if (fd < 0)
    return usage_error(
      "COPPICE_PROGRESS_FD is " + quote(text)
      + ", not a file descriptor number: keep the value that the node has set");
  return fd;
}

bool is_pipe(int fd, std::string_view inode) {
  struct stat facts{};
  return fstat(fd, &facts) == 0 && S_ISFIFO(facts.st_mode)
         && std::to_string(facts.st_ino) == inode;
}

/// Opens the progress pipe anew if the descriptor that should be it was closed
/// or reused on the way here, as by Python's `subprocess`.
unique_fd reopen_pipe(int fd) {
  auto* value = std::getenv("COPPICE_PROGRESS_PIPE");
  if (value == nullptr || fd != progress_descriptor)
    return {};
  std::string text = value; // PATH:INODE
  auto colon = text.rfind(':');
  auto inode = text.substr(colon + 1);
  if (is_pipe(fd, inode))
    return {};
  // After the end of the task, the path may lead to the pipe of another one.
  // worker.user cannot use it, but can look at the command's first process.
  for (auto& path : {text.substr(0, colon), "/proc/" + std::to_string(getsid(0))
                                              + "/fd/" + std::to_string(fd)}) {
    unique_fd out{
      open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)};
    if (is_pipe(out.get(), inode) && fcntl(out.get(), F_SETFL, 0) == 0)
      return out;
  }
  return {};
}

/// Writes a line with a single write if the pipe has room, so that lines of
/// several processes do not mix.
bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      return false;
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return true;
}

/// Waits for about five seconds at most until the launcher has read the pipe,
/// and so has measured the output that precedes a checkpoint.
void await_reader(int fd) {
  auto unread = 0;
  for (auto i = 0; i < 5'000 && ioctl(fd, FIONREAD, &unread) == 0 && unread > 0;
       ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

} // namespace

std::string protocol_text(const std::vector<std::string>& words) {
  std::string result;
  for (auto& word : words)
    result += (result.empty() ? "" : " ") + word;
  std::replace_if(
    result.begin(), result.end(), [](char c) { return c == '\n' || c == '\r'; },
    ' ');
  return result;
}

result<> check_protocol_line(const std::string& line) {
  progress_tree scratch;
  COPPICE_TRY(apply_progress_line(scratch, line));
  return ok();
}

exit_code write_protocol_line(context& ctx, const std::string& line) {
  auto fd = descriptor();
  if (!fd) {
    ctx.complain(fd.error().message);
    return exit_code::usage;
  }
  auto pipe = reopen_pipe(fd.value());
  if (!write_all(pipe ? pipe.get() : fd.value(), line + "\n")) {
    ctx.complain("cannot write to descriptor " + std::to_string(fd.value())
                 + " (COPPICE_PROGRESS_FD): " + strerror(errno));
    return exit_code::usage;
  }
  if (line.starts_with("checkpoint "))
    await_reader(pipe ? pipe.get() : fd.value());
  return exit_code::success;
}

result<action> protocol_action(std::string line) {
  COPPICE_TRY(check_protocol_line(line));
  return action{[line = std::move(line)](context& ctx) {
    return write_protocol_line(ctx, line);
  }};
}

} // namespace coppice
