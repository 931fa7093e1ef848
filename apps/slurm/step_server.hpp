// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>

namespace coppice::slurm {

/// Runs the parts of steps that `srun` starts from other nodes of a job. It is
/// in the job's wrapper, so that they count towards the job's limits, and do
/// not depend on a connection. Only the job's user can open its socket.
class step_server {
public:
  /// Starts serving in threads, which last until the process ends.
  /// @param folder See `job_folder`.
  /// @param environment That of the wrapper.
  /// @pre Signals are blocked.
  static result<step_server> start(const std::filesystem::path& folder,
                                   variables environment);

  /// Waits until all parts have ended, and briefly for their last output to
  /// arrive.
  void await_parts() const;

private:
  struct state;

  explicit step_server(std::shared_ptr<state> x) : state_(std::move(x)) {}

  std::shared_ptr<state> state_;
};

/// Connects to the step called *name* in the server of *folder*. The first
/// connection to a name begins that step.
result<unique_fd> connect_to_step(const std::filesystem::path& folder,
                                  const std::string& name);

} // namespace coppice::slurm
