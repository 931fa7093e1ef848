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

// What a command's child process does between its creation and its exec.

namespace coppice {

/// Number of a command's progress descriptor.
inline constexpr int progress_descriptor = 3;

/// A list of strings, with the `char*` array that execve needs for it.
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

/// A file of the machine that the command sees with other contents.
struct private_file {
  std::string path;
  std::string text;
  /// Where the child creates it: a file name of its own in /proc.
  std::string scratch_path;
};

/// Everything that the child needs before its exec. The child shares the
/// launcher's memory, so this object must not move or change until the child
/// has closed *status*.
struct child_setup {
  /// Paths of the program to try with execve, in order.
  exec_words candidates;
  exec_words argv;
  /// Arguments for running a file without a `#!` line through /bin/sh. The
  /// child writes the file's path to index 1.
  std::vector<const char*> shell_argv;
  exec_words environment;
  std::string folder;
  /// These become the command's descriptors 0 to 3. Each must be above 3.
  int input = -1;
  int log = -1;
  int errors = -1;
  int progress = -1;
  /// Open `cgroup.procs` file of the command's control group, or -1.
  int group = -1;
  /// Pipe to which the child writes a `child_failure`. A successful exec closes
  /// it.
  int status = -1;
  /// Makes *input* the command's controlling terminal.
  bool has_terminal = false;

  /// These two are ignored if the launcher may not create a mount namespace.
  std::vector<private_file> private_files;
  bool hides_other_users = false;

  std::vector<child_limit> limits;
  /// Absolute nice value; if absent, the command inherits the launcher's.
  std::optional<int> niceness;
  struct user_ids {
    uid_t uid = 0;
    gid_t gid = 0;
    std::vector<gid_t> groups;
  };
  /// The user to run as; if absent, the launcher's user.
  std::optional<user_ids> user;
  pid_t launcher = 0;
  /// The signals to reset; set by `create_child`.
  std::vector<long> changed_signals;
  alignas(16) std::array<std::byte, 16'384> stack;
};

/// The step at which a child failed before its exec, and the reason.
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
