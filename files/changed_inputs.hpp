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

/// Returns the `resume` and `excludes` of a checkpoint that is saved with
/// *files*.
proto::CheckpointInfo saved_part(const proto::TaskFiles& files);

/// Returns the same for a stored checkpoint, which an older worker may have
/// saved.
proto::CheckpointInfo covered_part(const proto::CheckpointInfo& x,
                                   const proto::TaskFiles& files);

/// Returns whether a checkpoint replaces the input at *path*.
/// @param part From `saved_part` or `covered_part`.
bool is_covered_input(const proto::CheckpointInfo& part,
                      const std::string& path);

/// Adds the files that a command has named at their *path* in its folder.
void repeat_named_files(const std::string& path, manifest& xs);

/// Returns the files of a checkpoint, with the inputs of *files* in place of
/// the copies of older inputs.
/// @param updated Gets the paths that differ from the stored ones.
/// @returns An error for which `is_input_conflict` holds if the command has
///          changed such a copy.
result<manifest>
read_updated_checkpoint(const file_access& how, const proto::CheckpointHead& x,
                        const proto::TaskFiles& files,
                        std::vector<std::string>& updated, uint32_t rank = 0);

bool is_input_conflict(const error& x);

struct files_change {
  const proto::TaskFiles& before;
  const proto::TaskFiles& after;
};

/// Checks that an attempt could resume from a checkpoint after a change.
result<> check_new_inputs(const file_access& how, proto::CheckpointHead x,
                          const files_change& change);

} // namespace coppice
