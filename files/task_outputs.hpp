// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "runtime/files/manifest.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// A distributed job whose outputs were changed, so that some of its pieces may
/// have stored other ones.
struct mixed_job {
  std::string id;
  /// Folder of this job's outputs within `task_outputs::files`.
  std::string folder;
  /// See `OutputsReply`.
  std::vector<std::string> required;
  uint32_t succeeded = 0;
};

/// Outputs of a task, or of all its parts.
struct task_outputs {
  /// Those of a part are in a folder with its name: JOB/PIECE/PATH.
  manifest files;
  bool has_succeeded = false;
  bool has_pieces = false;
  /// Whether the task has any outputs, even if the pattern selects none.
  bool has_outputs = false;
  /// The task has succeeded and has outputs, but the pattern names none.
  bool is_missed = false;
  /// Whether a user has removed some or all of the outputs.
  bool is_removed = false;

  /// See `OutputsReply`; not among *files*.
  std::string partial_tree;

  std::vector<mixed_job> mixed_jobs;

  /// See `OutputsReply`. The name of a part is its folder within *files*.
  bool omits_undeclared = false;
  std::vector<proto::OutputsReply::Part> unstored;
};

/// Receives outputs in batches when there are too many to hold in memory.
using output_sink = std::function<result<>(manifest)>;

/// Returns the outputs that *pattern* selects; see `is_selected`. The pattern
/// is matched within each attempt's folder or, if that finds nothing, against
/// whole paths.
/// @param overflow Set by users, who also get undeclared outputs.
result<task_outputs> read_outputs(const file_access& how, const std::string& id,
                                  std::string_view pattern,
                                  const output_sink& overflow = nullptr);

/// Gives a job of a run the outputs of earlier jobs: stores a tree for each
/// such input that all pieces share, and makes the items for `split_files`.
/// Leaves fetched results out of its local inputs.
/// @returns `invalid_argument` if an input names no output.
result<> gather_inputs(const file_access& how, proto::TaskSpec& job);

} // namespace coppice
