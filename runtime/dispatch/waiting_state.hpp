// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What the dispatcher knows about waiting tasks. A *queue* has the tasks of one
// product and class. Classes that differ only in their pools have the same
// *shape*, and the queues of one product and shape form a *lane*. So one
// decision about workers covers a whole shape, and one about caps a whole lane.

#pragma once

#include "runtime/dispatch/lane_family.hpp"
#include "runtime/dispatch/line_place.hpp"
#include "runtime/dispatch/pool_limit.hpp"
#include "runtime/dispatch/queue_reader.hpp"
#include "runtime/share/share_book.hpp"
#include "runtime/spec/label_rules.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace coppice::dispatching {

struct lane;
struct profile;
struct task_queue;

/// A place between the tasks of a queue; `nullopt` is before all of them.
using cursor = std::optional<queue_position>;

/// Returns the position right before *x*, with nothing in between.
queue_position just_before(const queue_position& x);

struct by_first_task {
  bool operator()(const task_queue* x, const task_queue* y) const;
};

/// Queues of one product, ordered by `task_queue::sorted_at`.
using queue_order = std::set<task_queue*, by_first_task>;

/// Queues that are not visited until the same event.
using parked_queues = std::set<task_queue*>;

/// A task in a queue.
struct queued_task {
  task_id id() const;

  line_cursor place() const;

  task_queue* queue = nullptr;
  queue_position at;
  /// Read only when they are needed.
  std::optional<task_traits> traits{};
};

/// Position of a shape in the scheduling order; the smallest is next.
struct turn {
  /// Rank of the shape's first lane. It may be too low, since ranks are raised
  /// lazily.
  share_book::rank rank;
  /// A lower bound on the place of that lane's first task.
  line_cursor after{};
  uint32_t shape = 0;

  auto operator<=>(const turn&) const = default;
};

/// What tasks need from a worker.
struct task_shape {
  enum class phase : uint8_t {
    active,
    /// Fits on no worker in this round.
    blocked,
    /// Is not visited until resources become free; see `profile::sleepers`.
    asleep,
  };

  bool matches(const std::vector<std::string>& kinds,
               const std::vector<std::string>& offered) const;

  /// Returns what one task adds to its product's allocation.
  resources charge() const {
    return is_private_queue ? resources{} : size * nodes;
  }

  /// Returns whether a task takes a single slot on a single worker.
  bool is_plain() const {
    return size.is_plain() && nodes == 1;
  }

  /// Returns whether its tasks go to the fullest worker on which they fit.
  bool is_packed() const {
    return size.slots > 1 || size.milli_gpus > 0;
  }

  uint32_t number = 0;
  std::string kind;
  /// What a task takes on each of its *nodes*. With several, it is a gang.
  resources size;
  uint32_t nodes = 1;
  std::vector<std::string> labels;
  std::vector<label_rule> rules;
  /// Rule that could not be parsed, so no node meets it.
  std::string bad_rule;
  bool is_private_queue = false;
  bool is_preemptible = false;
  /// Its tasks wait in another shard.
  bool is_foreign = false;
  /// Profiles of the workers that can run it.
  std::set<profile*> matching;

  /// The lanes that have ready queues and are not suspended.
  std::map<share_book::rank, lane*> lanes;
  phase state = phase::active;
  /// Its place in the line, while it is active and has lanes.
  std::optional<turn> at;

  /// Whether some worker is large enough, and the capacity version of that.
  std::optional<std::pair<bool, uint64_t>> is_runnable;
  /// The queues that wait for such a worker.
  parked_queues unrunnable;
  /// Number of the reservation of one of its tasks; 0 if none has one.
  uint64_t reservation = 0;
  /// How often a reservation got stuck since a task of the shape last started.
  uint32_t stuck = 0;

  /// The gang that last had a reservation, and its stamp. It keeps that if a
  /// worker refuses it.
  std::pair<task_id, uint64_t> last_gang{};
};

struct class_state {
  task_shape* shape = nullptr;
  std::vector<pool_limit> pools;
  uint32_t owner = 0;
  /// Number of claims that are not settled.
  uint32_t claims = 0;
};

/// The first waiting task of a pool or a cap, and since when it has kept others
/// from starting.
struct quota_wait {
  cursor at;
  std::chrono::milliseconds since{0};
};

struct pool_state {
  std::string name;
  /// The queues that are ready, or wait for a pool.
  queue_order queues;
  /// Number of picks in flight.
  uint32_t picked = 0;
  /// The queues for which the pool is full, and the highest of their limits.
  parked_queues full;
  uint32_t full_at = 0;
  quota_wait wait;
};

/// The first tasks of a queue that may be able to pass a reservation.
struct lookahead {
  /// Highest priority first, then shortest limit first.
  std::vector<queued_task> tasks;
  /// The last task that was read, unless the queue ended before the bound.
  cursor last;
  std::chrono::milliseconds read_at{0};
};

struct task_queue {
  enum class phase : uint8_t {
    empty,
    ready,
    /// Parked, but it keeps its place in its pools.
    awaits_pool,
    /// Parked: its tasks could not start even if nothing else ran.
    barred,
  };

  struct place {
    pool_state* pool;
    uint32_t limit;
  };

  /// Returns where a position in this queue is among the tasks of its product.
  line_cursor place_of(const cursor& x) const {
    if (!x)
      return std::nullopt;
    return line_place{-x->priority, kept_turn.value_or(*owner_turn), *x};
  }

  /// Keeps its first task ahead of the tasks that are behind it, until it
  /// starts. Otherwise its owner's smaller tasks could use up each of its
  /// turns.
  void keep_turn() {
    kept_turn = kept_turn.value_or(*owner_turn);
  }

  uint32_t product = 0;
  uint32_t task_class = 0;
  /// An element of `product_state::turns`.
  uint64_t* owner_turn = nullptr;
  std::optional<uint64_t> kept_turn;
  task_shape* shape = nullptr;
  lane* in = nullptr;
  std::vector<place> pools;
  phase state = phase::empty;
  parked_queues* parked_in = nullptr;
  /// All tasks up to here are in flight or no longer waiting.
  cursor after;
  /// Follows the place of *after* lazily.
  line_cursor sorted_at;
  /// For a queue of another shard: its first task.
  queue_position foreign_first;
  /// Shared with a search, during which the queue may be dropped.
  std::shared_ptr<lookahead> ahead;
};

struct product_state;

struct lane {
  /// Returns whether only a search of its family can put it in line.
  bool is_hidden() const {
    return is_in_back && !is_found;
  }

  task_shape* shape = nullptr;
  product_state* product = nullptr;
  /// The ready queues.
  queue_order queues;
  /// Left out for this round, or until its product's cap may admit it.
  bool is_suspended = false;
  /// Its key in `task_shape::lanes`, while it is there.
  std::optional<share_book::rank> rank;

  /// Null unless its tasks are of this shard, and need memory on one node.
  lane_family* family = nullptr;
  /// Set while it is ready, if it has a family.
  std::optional<family_place> place;
  /// It is behind the first lanes of its family, ...
  bool is_in_back = false;
  /// ... but in line for this round.
  bool is_found = false;
  /// A reservation has refused it, so searches pass it over until this time.
  std::chrono::milliseconds refused_until{0};
};

struct product_state {
  uint32_t number = 0;
  /// By class, shape and name.
  std::map<uint32_t, task_queue> queues;
  std::map<uint32_t, lane> lanes;
  std::map<std::string, pool_state> pools;

  /// By kind, labels, and size without memory.
  std::map<std::tuple<std::string, std::vector<std::string>, resources>,
           lane_family>
    families;

  /// The lanes that have ready queues and are not hidden, by shape.
  std::map<uint32_t, lane*> ready_lanes;
  /// The ready queues that count towards caps, of this shard and of others.
  queue_order own;
  queue_order foreign;

  /// The pools that have parked queues because they are full.
  std::set<pool_state*> full_pools;
  /// The queues that leave a place in a pool to an earlier task.
  parked_queues yielding;
  quota_wait cap_wait;
  /// For each owner, when a task of theirs last started; the smallest is next.
  /// This counts only changes of the owner, so one owner's order never changes.
  std::map<uint32_t, uint64_t> turns;
  uint64_t last_turn = 0;
  /// The turn of the tasks in other shards, which are always last.
  uint64_t foreign_turn = UINT64_MAX;
};

inline line_cursor queued_task::place() const {
  return queue->place_of(at);
}

inline task_id queued_task::id() const {
  return {queue->product, at.binding, at.sequence};
}

} // namespace coppice::dispatching
