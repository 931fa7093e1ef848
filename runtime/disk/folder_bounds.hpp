// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/disk/eviction_queue.hpp"
#include "runtime/task/attempt_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Limits for the folders that a worker keeps of attempts that have ended.
struct folder_bounds {
  /// How long a folder is kept after its attempt has ended.
  std::chrono::milliseconds keep{std::chrono::hours{7 * 24}};
  /// Maximum total size of the folders without outputs. Unless this is 0, the
  /// latest folder of a failed attempt is kept whatever its size.
  uint64_t max_bytes = uint64_t{10} << 30;
  /// Free disk space below which even folders with outputs are removed.
  uint64_t reserve_bytes = 0;
  size_t max_count = 1'000;
  /// Disk space above the reserve that a waiting task needs. Folders without
  /// outputs are removed if that frees enough.
  uint64_t wanted_bytes = 0;
};

struct kept_folder {
  attempt_key key;
  /// Size on disk.
  uint64_t bytes = 0;
  /// End of the attempt, Unix time in milliseconds.
  int64_t ended_ms = 0;
  /// The command has succeeded, and its outputs may not be in the store yet.
  bool has_outputs = false;
  /// The folder has progress that is not in the store, and that a later attempt
  /// can use. For an hour, it then counts like a folder with outputs.
  bool has_unsaved_work = false;

  /// The attempt has succeeded, and left files beside its declared outputs.
  bool has_succeeded = false;

  /// See `disk_user_of`.
  std::string user{};
};

struct disk_capacity {
  uint64_t size_bytes = 0;
  uint64_t free_bytes = 0;
  /// What running attempts use. Needed only below `target_free_bytes`.
  bytes_by_user running{};
  /// Files were just removed for space, which may not show as free yet.
  bool is_recovering = false;
};

/// Returns the free space that running commands should have.
uint64_t target_free_bytes(const folder_bounds& bounds,
                           const disk_capacity& disk);

/// Returns the folders to remove. Space is freed at the cost of the largest
/// user. That user's folders of successful attempts go first, then those whose
/// task has a later folder, and last each task's latest folder with outputs.
/// Within each group, the oldest goes first.
std::vector<attempt_key> folders_to_remove(std::vector<kept_folder> xs,
                                           const folder_bounds& bounds,
                                           disk_capacity disk, int64_t now_ms);

} // namespace coppice
