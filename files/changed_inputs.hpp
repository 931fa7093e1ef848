// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Updates a checkpoint after the task's inputs have changed. All functions
// block.

#include "files/file_access.hpp"
#include "proto/command.pb.h"
#include "runtime/files/manifest.hpp"
#include "runtime/spec/task_files.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Returns the files of *trees*, of which a later one replaces an earlier one.
result<manifest> read_merged_manifest(const file_access& how,
                                      const std::vector<std::string>& trees);

/// Returns the path patterns for which the checkpoint's files replace the
/// inputs.
std::vector<std::string> covered_patterns(const proto::CheckpointInfo& x,
                                          const proto::TaskFiles& files);

/// Returns the same for a checkpoint that has all restart files and outputs.
std::vector<std::string> saved_patterns(const proto::TaskFiles& files);

/// Returns whether the input at *path* is skipped because it matches
/// *patterns*, the result of `covered_patterns`.
bool is_covered_input(const proto::TaskFiles& files,
                      const std::vector<std::string>& patterns,
                      const std::string& path);

/// Returns the files of a checkpoint, with the inputs of *files* in place of
/// the copies of older inputs.
/// @param updated Gets the paths that differ from the stored ones.
/// @returns An error for which `is_input_conflict` holds if the command has
///          changed such a copy.
result<manifest> read_updated_checkpoint(const file_access& how,
                                         const proto::CheckpointHead& x,
                                         const proto::TaskFiles& files,
                                         std::vector<std::string>& updated);

bool is_input_conflict(const error& x);

struct files_change {
  const proto::TaskFiles& before;
  const proto::TaskFiles& after;
};

/// Checks that an attempt could resume from a checkpoint after a change.
result<> check_new_inputs(const file_access& how, proto::CheckpointHead x,
                          const files_change& change);

} // namespace coppice
