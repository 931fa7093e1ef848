// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/attempt_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace coppice {

/// Limits for the folders that a worker keeps of attempts that have ended.
struct folder_bounds {
  /// Time to keep one, from the end of its attempt.
  std::chrono::milliseconds keep{std::chrono::hours{7 * 24}};
  /// Maximum size of those without outputs. Unless this is 0, the latest of a
  /// failure stays whatever its size.
  uint64_t max_bytes = uint64_t{10} << 30;
  /// Free disk space below which even those with outputs are removed.
  uint64_t reserve_bytes = 0;
  size_t max_count = 1'000;
  /// Room above the reserve that a task waits for. Those without outputs give
  /// way, if that is enough.
  uint64_t wanted_bytes = 0;
};

struct kept_folder {
  attempt_key key;
  /// Size on disk.
  uint64_t bytes = 0;
  /// End of the attempt, Unix time in milliseconds.
  int64_t ended_ms = 0;
  /// Its command has succeeded, and the store may lack its outputs.
  bool has_outputs = false;
  /// A later attempt can use work in it that the store does not have. For an
  /// hour, it then counts like a folder with outputs.
  bool has_unsaved_work = false;

  /// Its attempt has succeeded, and left files that are not outputs. It is kept
  /// for at most a day.
  bool has_succeeded = false;
};

struct disk_room {
  uint64_t size_bytes = 0;
  uint64_t free_bytes = 0;
};

/// Returns the folders that must go. For room, those of successes go first,
/// then those whose task has a later one, and last the latest with outputs of
/// each task; else the oldest.
std::vector<attempt_key> folders_to_remove(std::vector<kept_folder> xs,
                                           const folder_bounds& bounds,
                                           disk_room disk, int64_t now_ms);

} // namespace coppice
