// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/resources.hpp"

#include <cstdint>
#include <vector>

namespace coppice {

/// Room that is kept on a worker, as it becomes free, for a waiting task.
struct saving {
  /// Chosen by the leader of its shard, from 1. Other shards see 0.
  uint64_t number = 0;
  resources size;

  bool operator==(const saving&) const = default;
};

/// Returns the part of *idle* that other tasks may use while one of *size*
/// waits. It gathers GPUs first, then memory, then slots: a task that waits a
/// week for a GPU must not keep a slot empty for that week.
inline resources room_beside(const resources& idle, const resources& size) {
  auto has_gpus = idle.gpus >= size.gpus;
  auto has_ram = has_gpus && idle.ram_mib >= size.ram_mib;
  return idle.less(
    {has_ram ? size.slots : 0, has_gpus ? size.ram_mib : 0, size.gpus});
}

/// What a worker tells each leader about the savings of all.
struct saving_news {
  /// The savings of all shards, in the order in which they get room.
  std::vector<saving> line;
  /// Number of attempts that it has started, for any shard.
  uint64_t starts = 0;
  /// Whether it serves other shards, too.
  bool is_shared = false;
};

} // namespace coppice
