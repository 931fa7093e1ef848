// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/other_programs.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <thread>

namespace coppice {

namespace {

void kill_after(pid_t child, std::chrono::milliseconds timeout) {
  using clock = std::chrono::steady_clock;
  for (auto end = clock::now() + timeout; clock::now() < end;) {
    if (siginfo_t info{}; ::waitid(P_PID, static_cast<id_t>(child), &info,
                                   WEXITED | WNOHANG | WNOWAIT)
                            != 0
                          || info.si_pid != 0)
      return;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  ::kill(child, SIGKILL);
}

bool spawn_and_wait(std::vector<std::string>& words,
                    const posix_spawn_file_actions_t* actions,
                    std::optional<std::chrono::milliseconds> timeout = {}) {
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](auto& x) { return x.data(); });
  pid_t child = 0;
  auto status = -1;
  if (::posix_spawnp(&child, argv[0], actions, nullptr, argv.data(), environ)
      != 0)
    return false;
  if (timeout)
    kill_after(child, *timeout);
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status == 0;
}

} // namespace

result<> run_to_success(std::vector<std::string> words) {
  if (spawn_and_wait(words, nullptr))
    return ok();
  return error{ec::system_failure, "'" + join(words, " ") + "' has failed"};
}

std::optional<std::string>
output_of_program(std::vector<std::string> words,
                  std::optional<std::chrono::milliseconds> timeout) {
  const unique_fd file{::memfd_create("output", MFD_CLOEXEC)};
  if (!file)
    return std::nullopt;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, file.get(), STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null",
                                   O_WRONLY, 0);
  // The sockets of CAF and the files of LMDB are not closed by an exec.
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  auto has_succeeded = spawn_and_wait(words, &actions, timeout);
  posix_spawn_file_actions_destroy(&actions);
  auto size = ::lseek(file.get(), 0, SEEK_END);
  std::string out(static_cast<size_t>(std::max<off_t>(size, 0)), '\0');
  if (!has_succeeded || ::pread(file.get(), out.data(), out.size(), 0) != size)
    return std::nullopt;
  return out;
}

} // namespace coppice
