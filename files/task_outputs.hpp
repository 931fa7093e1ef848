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
  /// Of its outputs among all.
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
  /// Whether there are any, selected or not.
  bool has_outputs = false;
  /// The task has succeeded and has outputs, but the pattern names none.
  bool is_missed = false;
  /// A user has removed some or all of them.
  bool is_removed = false;

  /// See `OutputsReply`; not among *files*.
  std::string partial_tree;

  std::vector<mixed_job> mixed_jobs;
};

/// Takes outputs away whenever many have been found.
using output_sink = std::function<result<>(manifest)>;

/// Returns the outputs that *pattern* selects; see `is_selected`. It is for the
/// folder of each attempt or, if it finds nothing there, for the whole paths.
result<task_outputs> read_outputs(const file_access& how, const std::string& id,
                                  std::string_view pattern,
                                  const output_sink& overflow = nullptr);

/// Gives a job of a run the outputs of earlier jobs: stores a tree for each
/// such input, and makes the items for `split_files`.
/// @returns `invalid_argument` if an input names no output.
result<> gather_inputs(const file_access& how, proto::TaskSpec& job);

} // namespace coppice
