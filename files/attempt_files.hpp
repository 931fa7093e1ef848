// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "files/target_folder.hpp"
#include "files/tree_writer.hpp"
#include "proto/command.pb.h"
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

/// Name of the working folder in the folder of an attempt, and in the tree of a
/// checkpoint.
inline constexpr auto work_entry = "work";

/// Why a user does not get the outputs of a command that has declared none.
inline constexpr auto undeclared_text
  = "only owners and operators can read files that are not declared as outputs";

/// Returns the path of an entry of a checkpoint's tree, relative to the folder
/// in which the command works; empty for that folder itself.
std::string path_in_checkpoint(const std::string& entry);

/// Describes a checkpoint that is stored in a shard's tables as a file.
proto::FileEntry small_checkpoint_entry(uint64_t size);

/// The folders, owner and disk of one attempt of a command on this node.
struct attempt_context {
  attempt_key key;
  /// The attempt's folder, which holds Coppice's internal files.
  std::filesystem::path folder;
  /// The command's working directory, which holds its inputs and outputs.
  std::filesystem::path working_folder;
  /// The user of the command, if that is not the node's.
  std::optional<file_owner> owner;
  /// When its command started, Unix time in milliseconds.
  int64_t started_ms = 0;
  /// Reserves disk space and reuses working folders; null to do neither.
  std::shared_ptr<work_disk> disk{};

  /// Folder with the copies of the read-only inputs; empty if there are none.
  std::filesystem::path readonly_home{};
  /// If set, overrides the attempt number in *key*, because a new attempt may
  /// take over the running command.
  std::shared_ptr<const std::atomic<uint32_t>> number{};

  /// The task has `reuse`, so its outputs get `StoredTree::content`.
  bool is_reusable = false;

  /// The number of a rank whose files are merged with those of its gang.
  std::optional<uint32_t> rank{};
};

/// Reads a manifest through the cache, if *how* has one.
result<std::shared_ptr<const manifest>>
cached_manifest(const file_access& how, const std::string& tree);

/// Fills in the item of a piece, and checks the paths of its files.
result<> complete_spec(const file_access& how, proto::TaskSpec& spec);

/// Calls `complete_spec`, then downloads the inputs into the working folder.
/// @param replaced What the checkpoint has; see `is_covered_input`. These
///                 inputs are skipped: the command may have deleted them.
/// @param placed If set, gets the inputs.
/// @pre *how* has a cache.
result<> fetch_inputs(const file_access& how, const attempt_context& at,
                      proto::TaskSpec& spec,
                      const proto::CheckpointInfo& replaced = {},
                      std::shared_ptr<const manifest>* placed = nullptr);

/// Downloads *files* into the working folder.
result<> fetch_into_work(const file_access& how, const attempt_context& at,
                         const manifest& files);

/// Downloads a checkpoint into the attempt's folder.
/// @param files The manifest of *tree*.
result<> fetch_checkpoint(const file_access& how, const attempt_context& at,
                          const std::string& tree, const manifest& files);

/// Uploads the outputs and attaches them to the attempt. If some are missing or
/// too large, stores the others and then fails.
/// @param warnings Receives the warnings from scanning the outputs.
/// @returns The errors of `store_files`; `fenced` if another attempt has taken
///          its place. See also `is_missing_output` and `is_beyond_limits`.
result<> store_outputs(const file_access& how, const attempt_context& at,
                       const proto::TaskFiles& files,
                       std::vector<std::string>& warnings);

/// Stores what a command without declared outputs has written, as its outputs:
/// all of it, or none if that exceeds the lower limits for such files.
result<> store_undeclared(file_access how, const attempt_context& at,
                          const std::vector<scanned_file>& xs);

/// Returns whether *x* says that the command has not written an output.
bool is_missing_output(const error& x);

/// Returns whether, after this error of `store_outputs`, the command has
/// written an output that is not in the store.
bool left_outputs_unstored(const error& x);

/// Returns the error of `store_outputs` with which a task has failed. The task
/// stores only the message, so the cause is derived from its wording.
error restore_output_error(const std::string& stored_message);

/// Attaches a stored tree to the attempt.
result<proto::StoreFilesReply> attach_tree(const file_access& how,
                                           const attempt_context& at,
                                           proto::AttachFilesRequest x);

/// Uploads files and attaches their tree to the attempt.
result<stored_files>
store_and_attach(const file_access& how, const attempt_context& at,
                 const std::vector<scanned_file>& files, bool is_checkpoint);

/// Returns how to scan the files of an attempt.
scan_rules scan_rules_for(const attempt_context& at);

/// Stores a file or folder as the attempt's next checkpoint.
result<proto::StoredTree> store_checkpoint(const file_access& how,
                                           const attempt_context& at,
                                           const std::filesystem::path& from);

} // namespace coppice
