// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/child_processes.hpp"

#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace coppice::slurm {

namespace {

int await_signal(const sigset_t& wanted, std::chrono::milliseconds timeout) {
  const timespec time{timeout.count() / 1'000,
                      timeout.count() % 1'000 * 1'000'000};
  return std::max(sigtimedwait(&wanted, nullptr, &time), 0);
}

std::vector<char*> c_strings(words& xs) {
  std::vector<char*> out;
  for (auto& x : xs)
    out.push_back(x.data());
  out.push_back(nullptr);
  return out;
}

result<unique_fd> open_stream(const std::string& path, int flags) {
  unique_fd out{open(to_lower(path) == "none" ? "/dev/null" : path.c_str(),
                     flags | O_CLOEXEC, 0666)};
  if (!out)
    return error{ec::system_failure,
                 "cannot open " + path + ": " + std::strerror(errno)};
  return out;
}

} // namespace

void block_signals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  std::signal(SIGCHLD, SIG_DFL); // If it is ignored, children leave no status.
}

received_signal next_signal(std::chrono::milliseconds timeout,
                            int stop_signal) {
  sigset_t wanted;
  sigfillset(&wanted);
  sigdelset(&wanted, SIGCONT);
  sigdelset(&wanted, SIGPIPE);
  auto number = await_signal(wanted, timeout);
  // A worker that stops a command sends SIGCONT right after the signal.
  sigemptyset(&wanted);
  sigaddset(&wanted, SIGCONT);
  return {number,
          number == stop_signal
            && await_signal(wanted, std::chrono::milliseconds{200}) != 0};
}

bool take_pending_signal(int number) {
  sigset_t wanted;
  sigemptyset(&wanted);
  sigaddset(&wanted, number);
  return await_signal(wanted, {}) != 0;
}

void signal_tree(pid_t root, int signal, const std::vector<pid_t>& spared) {
  namespace fs = std::filesystem;
  // Collect all pids first, because the children of a dead process are
  // reparented.
  std::vector<pid_t> all{root};
  for (size_t i = 0; i < all.size(); ++i) {
    std::error_code why;
    for (fs::directory_iterator thread{
           "/proc/" + std::to_string(all[i]) + "/task", why};
         thread != fs::directory_iterator{}; thread.increment(why)) {
      std::ifstream children{thread->path() / "children"};
      for (pid_t child = 0; children >> child;)
        if (std::ranges::count(spared, child) == 0)
          all.push_back(child);
    }
  }
  for (auto pid : all)
    kill(pid, signal);
}

result<pid_t> start_program(const words& argv, const variables& environment,
                            const std::array<int, 3>& streams) {
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes, &signals);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (size_t i = 0; i < streams.size(); ++i)
    if (streams[i] >= 0)
      posix_spawn_file_actions_adddup2(&actions, streams[i],
                                       static_cast<int>(i));
  auto arguments = argv;
  words entries;
  for (auto& [name, value] : environment)
    entries.push_back(name + '=' + value);
  pid_t pid = 0;
  auto code
    = posix_spawnp(&pid, argv.at(0).c_str(), &actions, &attributes,
                   c_strings(arguments).data(), c_strings(entries).data());
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (code != 0)
    return error{ec::system_failure,
                 "execve(): " + argv[0] + ": " + std::strerror(code)};
  return pid;
}

error exec_program(words argv, const variables& environment) {
  for (auto& [name, value] : environment)
    setenv(name.c_str(), value.c_str(), 1); // NOLINT(concurrency-mt-unsafe)
  execvp(argv.at(0).c_str(), c_strings(argv).data());
  return {ec::system_failure,
          "cannot execute " + argv[0] + ": " + std::strerror(errno)};
}

result<unique_fd> open_output(const std::string& path, bool appends) {
  std::error_code ignored; // Opening the file then fails with the same cause.
  std::filesystem::create_directories(std::filesystem::path{path}.parent_path(),
                                      ignored);
  // Several processes may write to it, so each write goes to the end.
  return open_stream(path,
                     O_WRONLY | O_CREAT | O_APPEND | (appends ? 0 : O_TRUNC));
}

result<unique_fd> open_input(const std::string& path) {
  return open_stream(path, O_RDONLY);
}

result<std::pair<unique_fd, unique_fd>> create_pipe() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    return error{ec::system_failure,
                 std::string{"cannot create a pipe: "} + std::strerror(errno)};
  return std::pair{unique_fd{ends[0]}, unique_fd{ends[1]}};
}

void read_chunks(int fd, const std::function<bool(std::string_view)>& f) {
  std::array<char, 16'384> buffer{};
  for (ssize_t n = 0; (n = read(fd, buffer.data(), buffer.size())) > 0;)
    if (!f(std::string_view{buffer.data(), static_cast<size_t>(n)}))
      return;
}

void copy_input(std::vector<unique_fd> pipes) {
  read_chunks(STDIN_FILENO, [&](std::string_view chunk) {
    std::erase_if(pipes, [&](auto& x) { return !write_fully(x.get(), chunk); });
    return !pipes.empty();
  });
}

int exit_code_of(int status) {
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

bool write_fully(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno != EINTR)
      return false;
    bytes.remove_prefix(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  }
  return true;
}

} // namespace coppice::slurm
