// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/reservation_plan.hpp"
#include "runtime/task/resources.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Position of a waiting task in the queue of its product and class. Smaller
/// positions come first: higher priority, then older task.
struct queue_position {
  int priority = 0;
  uint32_t binding = 0;
  uint64_t sequence = 0;

  bool operator==(const queue_position&) const = default;

  std::strong_ordering operator<=>(const queue_position& x) const {
    if (auto c = x.priority <=> priority; c != 0)
      return c;
    if (auto c = binding <=> x.binding; c != 0)
      return c;
    return sequence <=> x.sequence;
  }
};

/// A task that counts towards the pools and caps of its product.
struct leased_task {
  task_id id;
  uint32_t task_class = 0;
  /// Time since its lease was granted.
  std::chrono::milliseconds age{0};
  task_traits traits{};

  /// It is a rank of a gang other than rank 0, and so counts in no pool.
  bool is_later_rank = false;
};

/// The capacity that a running task would need to start again.
struct restart_need {
  uint32_t task_class = 0;

  /// For a gang: the nodes on which its ranks would free their resources.
  std::set<std::string> own_nodes{};
};

/// Reads the durable queue. Implemented over the tables of a shard.
class queue_reader {
public:
  virtual ~queue_reader() = default;

  /// Returns the first waiting task of *product* in *task_class* after *after*
  /// (or of all, if that is empty), or `nullopt` if there is none. Takes one
  /// seek: the cost must not depend on how many tasks wait.
  virtual std::optional<queue_position>
  first_after(uint32_t product, uint32_t task_class,
              const std::optional<queue_position>& after) = 0;

  /// Returns the number of leased tasks in a pool of *product*.
  virtual uint32_t leased_in(uint32_t product, const std::string& pool) = 0;

  /// Returns the total resources leased to *product* in this shard.
  virtual resources leased_by(uint32_t product) = 0;

  /// Returns the leased tasks of *product*. May read all leases of the shard.
  virtual std::vector<leased_task> leases_of(uint32_t product) = 0;

  virtual task_traits traits_of(const task_id& id) = 0;

  /// Returns the name of the Python pool that a task is a process of, if any.
  virtual std::string python_pool_of(const task_id&) {
    return {};
  }

  /// Returns whether an attempt of the task is leased.
  virtual bool is_leased(const task_id& id) = 0;

  /// Returns the nodes on which the last few attempts of a task have failed.
  /// @pre `first_after` has just returned the task.
  virtual std::vector<std::string> failed_on(const task_id&) {
    return {};
  }

  /// See `coppice::nodes_with_work`.
  virtual std::vector<std::string> nodes_with_work(const task_id&) {
    return {};
  }

  /// Returns the `key_of_files` of each tree that a task would download.
  virtual std::vector<uint64_t> files_of(const task_id&) {
    return {};
  }

  virtual bool has_outputs(const task_id&) {
    return false;
  }
};

/// Counts the tasks of *product* in *task_class* that come before *position*,
/// up to *limit*, with one read for each.
/// @relates queue_reader
size_t count_ahead(queue_reader& queue, uint32_t product, uint32_t task_class,
                   const queue_position& position, size_t limit);

} // namespace coppice
