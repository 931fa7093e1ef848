// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/other_programs.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace coppice {

namespace {

bool spawn_and_wait(std::vector<std::string>& words,
                    const posix_spawn_file_actions_t* actions) {
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](auto& x) { return x.data(); });
  pid_t child = 0;
  auto status = -1;
  if (::posix_spawnp(&child, argv[0], actions, nullptr, argv.data(), environ)
      == 0)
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

std::optional<std::string> output_of_program(std::vector<std::string> words) {
  const unique_fd file{::memfd_create("output", MFD_CLOEXEC)};
  if (!file)
    return std::nullopt;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, file.get(), STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null",
                                   O_WRONLY, 0);
  auto has_succeeded = spawn_and_wait(words, &actions);
  posix_spawn_file_actions_destroy(&actions);
  auto size = ::lseek(file.get(), 0, SEEK_END);
  std::string out(static_cast<size_t>(std::max<off_t>(size, 0)), '\0');
  if (!has_succeeded || ::pread(file.get(), out.data(), out.size(), 0) != size)
    return std::nullopt;
  return out;
}

} // namespace coppice
