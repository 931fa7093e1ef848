// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

// The life of a command's process from its creation to its exec.

namespace coppice {

/// Number of a command's progress descriptor.
inline constexpr int progress_descriptor = 3;

/// Strings, and pointers to them as exec expects.
struct exec_words {
  void assign(std::vector<std::string> xs);

  std::vector<std::string> words;
  /// Ends with a null pointer.
  std::vector<const char*> pointers;
};

struct child_limit {
  int resource = 0;
  rlimit64 value{};
};

/// Everything that the child needs. It shares the launcher's memory, so this
/// must stay where and as it is until the child has closed *status*.
struct child_setup {
  /// Files to try, in order.
  exec_words candidates;
  exec_words argv;
  /// Runs a file without a `#!` line; the child puts its name in second place.
  std::vector<const char*> shell_argv;
  exec_words environment;
  std::string folder;
  /// Descriptors above 3.
  int input = -1;
  int log = -1;
  int errors = -1;
  int progress = -1;
  /// `cgroup.procs` of its control group, or -1.
  int group = -1;
  /// Gets a `child_failure`, or is closed by the exec.
  int status = -1;
  /// The input becomes its controlling terminal.
  bool has_terminal = false;

  std::vector<child_limit> limits;
  /// Absolute nice value; absent: that of the launcher.
  std::optional<int> niceness;
  /// Absent: those of the launcher.
  struct user_ids {
    uid_t uid = 0;
    gid_t gid = 0;
    std::vector<gid_t> groups;
  };
  std::optional<user_ids> user;
  pid_t launcher = 0;
  alignas(16) std::array<std::byte, 16'384> stack;
};

/// What a child could not do.
struct child_failure {
  enum class step : int {
    set_up,
    enter_folder,
    set_limits,
    execute,
    change_user,
    enter_group
  };

  step at = step::set_up;
  /// An `errno`.
  int number = 0;
};

/// Creates a process that becomes the command, and does not wait for its exec.
/// @returns Its pid, or -1 with `errno` set.
pid_t create_child(child_setup& x);

} // namespace coppice
