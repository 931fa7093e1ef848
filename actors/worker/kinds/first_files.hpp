// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/kinds/folder_takeover.hpp"
#include "files/resume_files.hpp"
#include "runtime/worker/command_step.hpp"

#include <future>
#include <memory>
#include <string>
#include <vector>

// Fills the folder of a command before it starts. Blocks.

namespace coppice {

/// Where the files of a command may come from.
struct file_origins {
  std::shared_ptr<const proto::TaskSpec> spec;
  /// See `start_run`.
  std::vector<proto::CheckpointHead> checkpoints;
  /// What `command_steps` knows of the record.
  proto::FolderRecord record;
  /// The earlier attempt whose folder may be used; 0: none.
  uint32_t previous = 0;
  previous_folder previous_places{};
  /// If valid, ready once no process of an earlier incarnation is left.
  std::shared_future<void> strays_killed{};
};

struct first_files {
  /// With the item of a piece filled in.
  std::shared_ptr<proto::TaskSpec> spec;
  command_origin origin;
  /// Only with `--resume`.
  std::shared_ptr<resume_files> resume;
  /// For the log of the attempt.
  std::vector<std::string> notes;
};

/// Places the inputs, and the work of earlier attempts: from this node if it
/// has that, else from the first checkpoint that is intact, else none.
result<first_files> place_first_files(const file_access& how,
                                      const attempt_place& at,
                                      const file_origins& from);

} // namespace coppice
