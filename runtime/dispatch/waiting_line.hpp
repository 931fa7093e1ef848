// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/promotion_book.hpp"
#include "runtime/dispatch/waiting_state.hpp"

#include <map>
#include <set>
#include <unordered_map>

namespace coppice::dispatching {

/// Keeps queues, lanes and shapes in scheduling order. Whatever cannot start is
/// taken out of that order, and costs nothing until its owner puts it back.
class waiting_line {
public:
  waiting_line(share_book& shares, const promotion_book& promotions)
    : shares_(shares),
      promotions_(promotions) {}

  // -- queues -----------------------------------------------------------------

  /// Returns the queue of a product and class, which is empty if it is new.
  task_queue& queue_of(uint32_t product, uint32_t task_class,
                       const class_state& x);

  /// Makes *x* ready, because it has a new task behind *after*.
  void add(task_queue& x, const cursor& after);

  /// Records that *x* has no more tasks.
  void drop(task_queue& x);

  /// Leaves *x* out until `wake` is called for *in*, or a task arrives.
  void park(task_queue& x, task_queue::phase why, parked_queues& in);

  void wake(parked_queues& xs);

  /// Moves *x* to where its cursor is, if it competes with other queues.
  /// @returns Whether it has moved.
  bool sort(task_queue& x);

  /// Removes the queues of all other classes, and their lanes and pools.
  void keep_only(const std::set<uint32_t>& classes);

  // -- lanes and shapes -------------------------------------------------------

  void suspend(lane& x);

  /// Ends a suspension, and applies a rank that may have improved.
  void resume(lane& x);

  /// Puts a hidden lane in line until `end_searches`.
  void show(lane& x);

  void end_searches();

  void set_phase(task_shape& x, task_shape::phase to);

  /// Wakes all shapes that are asleep.
  void wake_shapes();

  /// Returns the lane whose turn it is; null if there is none.
  lane* next();

  // -- properties -------------------------------------------------------------

  /// Returns null for a product that has never had a waiting task.
  product_state* find(uint32_t product);

  /// Returns the products that have ready queues.
  std::vector<product_state*> ready_products() const;

  /// Returns the families that have hidden lanes, by number.
  const std::map<uint32_t, lane_family*>& long_families() const {
    return long_families_;
  }

  const std::map<turn, task_shape*>& turns() const {
    return turns_;
  }

  /// Returns the number of queues that are not known to be empty.
  size_t queues() const {
    return queues_;
  }

  /// Likewise, without those of other shards.
  size_t own_queues() const {
    return queues_ - foreign_queues_;
  }

  /// Returns whether the first task of *x* is promoted.
  bool is_promoted(const lane& x) const;

  share_book::rank rank_of(const lane& x) const;

private:
  /// Changes the phase of *x*, and sorts it in by its cursor.
  void move(task_queue& x, task_queue::phase to);

  /// Adds *x* to the ready lanes of its product, or removes it, as it should
  /// be.
  void relist(lane& x);

  /// Gives a lane, and then its shape, the place that it should have.
  void update(lane& x);

  void update(task_shape& x);

  share_book& shares_;
  const promotion_book& promotions_;
  std::unordered_map<uint32_t, product_state> products_;
  std::map<uint32_t, product_state*> ready_products_;
  std::map<turn, task_shape*> turns_;
  std::set<task_shape*> asleep_;
  std::map<uint32_t, lane_family*> long_families_;
  uint32_t last_family_number_ = 0;
  std::vector<lane*> found_;
  size_t queues_ = 0;
  size_t foreign_queues_ = 0;
};

} // namespace coppice::dispatching
