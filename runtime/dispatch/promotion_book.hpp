// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/queue_reader.hpp"
#include "runtime/share/share_book.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace coppice {

/// Gives the first waiting task of each product a turn.
///
/// The product's other tasks can use up its share for good, so that the first
/// task is never next in line. Once they have overtaken it, or other products
/// have done so for long, that task is *promoted*: it ranks as if its product
/// had nothing running. No task is promoted while the previous promoted task
/// runs, so that a product cannot fill the cluster with promoted tasks.
class promotion_book {
public:
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  struct waiting_task {
    queue_position at;
    uint32_t task_class = 0;

    bool operator==(const waiting_task&) const = default;
  };

  struct promotion {
    waiting_task task;
    share_book::rank rank;
  };

  // -- modifiers --------------------------------------------------------------

  /// Records the first waiting task of the product that has *rank*. Promotes
  /// the task if the product has been served since the task became first.
  void observe(queue_reader& queue, const share_book::rank& rank,
               const waiting_task& first);

  /// Records that other products have had many turns. Promotes the first task
  /// of *product* after two calls for each slot that the product holds. The
  /// more it holds, the likelier it is to get a turn when a task of it ends.
  void pass_over(queue_reader& queue, uint32_t product, uint64_t held_slots);

  /// Records that a task is picked, which uses up a promotion in its class.
  void picked(const task_id& id, uint32_t task_class, ms now);

  /// Records that the pick of a task is leased or refused.
  void settled(const task_id& id);

  /// Records that a task enters the queue. A higher priority ends a promotion.
  /// A first task that returns right after its pick keeps its place in line:
  /// another shard has taken its resources.
  void arrived(uint32_t product, const waiting_task& task, ms now);

  /// Forgets the first waiting task of *product*, and its promotion.
  void reset(uint32_t product);

  // -- properties -------------------------------------------------------------

  /// Returns the promoted task of *product*. It may have left the queue.
  std::optional<promotion> of(uint32_t product) const;

private:
  enum class phase { none, waiting, promoted, picked };

  struct pick {
    task_id id;
    /// The value of `entry::served` at the pick.
    uint64_t served = 0;
    ms at{0};
  };

  struct entry {
    phase state = phase::none;
    waiting_task first;
    /// The product's `rank::served` when that task became first.
    uint64_t served = 0;
    /// The last task that was picked from the class of a first task.
    std::optional<pick> previous;
    /// The last task that was picked with a promotion.
    std::optional<task_id> last_promoted;
    /// The calls of `pass_over` while that task was first.
    uint64_t times_passed_over = 0;
  };

  std::map<uint32_t, entry> products_;
};

} // namespace coppice
