// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <array>
#include <chrono>
#include <csignal>
#include <functional>
#include <utility>
#include <vector>

// How the wrapper of a job and `srun` start programs and pass signals on.

namespace coppice::slurm {

/// Blocks all signals, so that `next_signal` gets them. Call it before any
/// thread starts.
void block_signals();

struct received_signal {
  /// The signal number; 0 if the wait timed out.
  int number = 0;
  /// The worker is stopping the job, and has signalled all its processes.
  bool is_stop = false;
};

received_signal next_signal(std::chrono::milliseconds timeout,
                            int stop_signal = SIGTERM);

/// Returns whether the signal *number* is pending, and removes it.
bool take_pending_signal(int number);

/// Sends a signal to a process and to its descendants, except for *spared* and
/// theirs.
void signal_tree(pid_t root, int signal, const std::vector<pid_t>& spared = {});

/// Starts a program, which is looked up in this process's PATH.
/// @param streams Its descriptors 0 to 2; -1 inherits one.
result<pid_t> start_program(const words& argv, const variables& environment,
                            const std::array<int, 3>& streams);

/// Replaces this process with a program, which is looked up in the PATH of
/// *environment*. Returns only if that fails.
/// @pre There is only one thread.
error exec_program(words argv, const variables& environment);

/// Opens a file for the output of a job or step, and creates its folder. `none`
/// discards the output.
result<unique_fd> open_output(const std::string& path, bool appends);

result<unique_fd> open_input(const std::string& path);

/// Creates a pipe, and returns its read end and write end.
result<std::pair<unique_fd, unique_fd>> create_pipe();

/// Copies standard input to each of *pipes* until it ends, or nobody reads.
void copy_input(std::vector<unique_fd> pipes);

/// Calls *f* with each chunk read from *fd*, until the end or *f* returns
/// false.
void read_chunks(int fd, const std::function<bool(std::string_view)>& f);

/// Returns the exit code that a shell would show for a wait status.
int exit_code_of(int status);

/// Writes all of *bytes*, and returns whether that has worked.
bool write_fully(int fd, std::string_view bytes);

} // namespace coppice::slurm
