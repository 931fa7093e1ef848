// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/share/share_book.hpp"
#include "runtime/task/attempt_key.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

// Chooses which attempts to preempt, and for which waiting tasks.

namespace coppice {

/// A preemptible attempt.
struct movable {
  attempt_key key;
  worker_key worker;
  resources size;
  int priority = 0;
  /// Running time that preempting the attempt would waste.
  int64_t lost_work_ms = 0;
  /// The attempt has already been asked to stop.
  bool is_leaving = false;
  /// For an idle process of a Python pool: the name of that pool.
  std::string idle_in_pool{};
};

/// Waiting tasks of one product and class that cannot start.
struct unmet_demand {
  uint32_t product = 0;
  uint32_t task_class = 0;
  resources size;
  int priority = 0;
  uint32_t count = 1;
  bool is_preemptible = false;
  /// The name of the Python pool whose processes these tasks are, if any.
  std::string python_pool{};
  /// A task takes *size* on each of this many workers.
  uint32_t nodes = 1;
};

/// The workers that a waiting task will get, and the attempts to preempt.
struct planned_preemption {
  uint32_t product = 0;
  uint32_t task_class = 0;
  std::vector<worker_key> workers;
  /// The attempts to preempt, in addition to those that are already stopping.
  std::vector<attempt_key> moves;
};

/// A worker that could run some tasks, and its free resources for them.
struct worker_capacity {
  worker_key worker;
  resources free;
};

/// Returns the workers for some tasks, in groups that can run a task together.
using capacity_finder = std::function<std::vector<std::vector<worker_capacity>>(
  const unmet_demand&)>;

/// Plans preemptions for a limited number of tasks, starting with the product
/// at the lowest fair-share level (see `share_book`). Nothing is preempted for
/// a task unless all its ranks will fit.
///
/// An attempt is preempted for another product only if its own product's level
/// is higher than the other's will be. So each preemption evens out the levels,
/// and none is reversed. If that rule leaves a product with nothing, a task is
/// still preempted, but only for a task that is not preemptible itself. An idle
/// process of a Python pool yields to any task outside that pool.
std::vector<planned_preemption>
choose_preemptions(std::vector<unmet_demand> needs,
                   const std::vector<movable>& attempts,
                   const share_book& shares,
                   const capacity_finder& free_capacity);

} // namespace coppice
