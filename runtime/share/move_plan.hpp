// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/share/share_book.hpp"
#include "runtime/task/attempt_key.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

// Which preemptible attempts move aside, and for whom.

namespace coppice {

/// A preemptible attempt.
struct movable {
  attempt_key key;
  worker_key worker;
  resources size;
  int priority = 0;
  /// Running time that a move would waste.
  int64_t stake_ms = 0;
  /// An earlier attempt of its task has moved aside.
  bool has_moved = false;
  /// It was told to move already.
  bool is_leaving = false;
};

/// Tasks of one product and class that find no room.
struct room_need {
  uint32_t product = 0;
  uint32_t task_class = 0;
  resources size;
  int priority = 0;
  uint32_t count = 1;
  bool is_preemptible = false;
};

/// Room that a task of a class gets on a worker.
struct planned_room {
  uint32_t product = 0;
  uint32_t task_class = 0;
  worker_key worker;
  /// Those that must move, besides those that are leaving.
  std::vector<attempt_key> moves;
};

/// Returns the free room for a class; `nullopt` if the worker cannot run it.
using room_finder
  = std::function<std::optional<resources>(uint32_t, const worker_key&)>;

/// Makes room for a bounded number of tasks, the lowest level first.
///
/// An attempt moves for another product only if its own level is higher than
/// that one's will be. So each move evens the levels out, and none is undone.
/// Where that leaves a product with nothing, a task moves once all the same,
/// but only for one that cannot be moved back.
std::vector<planned_room>
plan_moves(std::vector<room_need> needs, const std::vector<movable>& attempts,
           const share_book& shares, const room_finder& free_room);

} // namespace coppice
