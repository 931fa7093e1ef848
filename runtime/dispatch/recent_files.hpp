// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/stable_hash.hpp"
#include "runtime/task/task_id.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string_view>
#include <utility>

namespace coppice {

/// Returns the key of a tree, or of a task's outputs, in `CachedFiles`.
inline uint64_t key_of_files(std::string_view id) {
  return stable_hash(id);
}

/// Returns the id under which a worker lists a task's folder that has work
/// which is not uploaded to the store yet.
inline std::string unsaved_work_id(const task_id& id) {
  return "unsaved " + to_string(id);
}

/// The size under which a folder with unsaved work is listed. It is huge so
/// that the task prefers that worker over any other.
inline constexpr uint64_t unsaved_work_bytes = uint64_t{1} << 60;

/// The large trees that a worker has most recently fetched or stored, and so
/// probably still has. A wrong entry costs only a download. Thread-safe.
class recent_files {
public:
  /// Smaller trees are not listed: fetching one takes about as long as starting
  /// a command.
  static constexpr uint64_t min_listed_bytes = uint64_t{1} << 20;

  static constexpr size_t max_listed_trees = 64;

  /// @param id The id of a tree, or of the task that has these outputs.
  void add(std::string_view id, uint64_t bytes);

  void remove(std::string_view id);

  /// Returns a number that changes whenever `list` does.
  uint64_t version() const {
    return version_;
  }

  proto::CachedFiles list() const;

private:
  mutable std::mutex lock_;

  /// Keys and sizes, the oldest first.
  std::deque<std::pair<uint64_t, uint64_t>> trees_;

  std::atomic<uint64_t> version_ = 0;
};

} // namespace coppice
