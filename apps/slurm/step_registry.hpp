// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/job_step.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <filesystem>
#include <optional>

namespace coppice::slurm {

/// Tracks the steps of one job, and the processors and GPUs that they use. Each
/// of these is a byte-range lock in one file, so the kernel releases a step's
/// resources however its process ends.
class step_registry {
public:
  /// @param folder See `job_folder`.
  static result<step_registry> open_in(const std::filesystem::path& folder);

  /// Reserves the processors and GPUs of a step until this process ends.
  /// @returns A part for each of its nodes, without the number of the step;
  /// none
  ///          if the step must wait.
  std::vector<step_part> try_to_take(const step_plan& x);

  /// Registers this process as the next step, and returns the step's number.
  uint32_t add_step();

  /// Returns the `srun` process of each step that is running.
  std::vector<pid_t> running_steps() const;

private:
  explicit step_registry(unique_fd file) : file_(std::move(file)) {}

  bool lock(int command, short type, off_t first, off_t count = 1) const;

  std::vector<uint32_t> take_free(off_t first, size_t total,
                                  size_t wanted) const;

  /// Returns the GPUs that the step has got on a node, if that has enough free.
  std::optional<std::vector<uint32_t>> take_on(uint32_t rank,
                                               const step_plan& x) const;

  unique_fd file_;
};

} // namespace coppice::slurm
