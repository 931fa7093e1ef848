// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "files/target_folder.hpp"
#include "files/tree_writer.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/task/attempt_key.hpp"

#include <atomic>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// Moves the files of an attempt between its folders and the store.

namespace coppice {

class work_disk;

/// Name of the checkpoint in the folder of an attempt, and in its tree.
inline constexpr auto checkpoint_entry = "checkpoint";

/// Name of the subfolder in which a command with files works. The tree of its
/// files to resume from has them below that name, too.
inline constexpr auto work_entry = "work";

/// An attempt of a command on this node.
struct attempt_place {
  attempt_key key;
  /// Has Coppice's own files.
  std::filesystem::path folder;
  /// Has the inputs and outputs.
  std::filesystem::path working_folder;
  /// The user of the command, if that is not the node's.
  std::optional<file_owner> owner;
  /// When its command started, Unix time in milliseconds.
  int64_t started_ms = 0;
  /// Null if its files need no claim, and its folder is always new.
  std::shared_ptr<work_disk> disk{};

  /// Has the copies of its read-only inputs; empty if it has none.
  std::filesystem::path readonly_home{};
  /// If set, replaces the number in *key*: a new attempt may take the command
  /// over.
  std::shared_ptr<const std::atomic<uint32_t>> number{};
};

using path_patterns = std::vector<std::string>;

/// @pre *how* has a cache.
result<std::shared_ptr<const manifest>>
cached_manifest(const file_access& how, const std::string& tree);

/// Fills in the item of a piece, and checks the paths of its files.
result<> complete_spec(const file_access& how, proto::TaskSpec& spec);

/// Does the same, and fetches the inputs.
/// @param replaced Restart files and outputs that a checkpoint has. Inputs
/// among them
///                 are left out, because the command may have removed them.
/// @pre *how* has a cache.
result<> fetch_inputs(const file_access& how, const attempt_place& at,
                      proto::TaskSpec& spec,
                      const path_patterns& replaced = {});

/// @param files Those of the checkpoint *tree*.
result<> fetch_checkpoint(const file_access& how, const attempt_place& at,
                          const std::string& tree, const manifest& files);

/// Stores the outputs, and gives them to the attempt. If some are missing or
/// too large, it does that with the others before it fails.
/// @param warnings Gets those of the scan.
/// @returns The errors of `store_files`; `fenced` if another attempt has taken
///          its place. See also `is_missing_output` and `is_beyond_limits`.
result<> store_outputs(const file_access& how, const attempt_place& at,
                       const proto::TaskFiles& files,
                       std::vector<std::string>& warnings);

/// Returns whether *x* says that the command has not written an output.
bool is_missing_output(const error& x);

/// Returns whether, after this error of `store_outputs`, the command has
/// written an output that is not in the store.
bool leaves_unstored(const error& x);

/// Stores files, and gives their tree to the attempt.
result<stored_files>
store_and_attach(const file_access& how, const attempt_place& at,
                 const std::vector<scanned_file>& files, bool is_checkpoint);

/// Returns how to scan the files of an attempt.
scan_rules rules_for(const attempt_place& at);

/// Stores a file or folder as the attempt's next checkpoint.
result<proto::StoredTree> store_checkpoint(const file_access& how,
                                           const attempt_place& at,
                                           const std::filesystem::path& from);

} // namespace coppice
