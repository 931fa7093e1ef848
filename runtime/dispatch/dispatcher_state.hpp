// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/pool_limit.hpp"
#include "runtime/dispatch/queue_reader.hpp"
#include "runtime/dispatch/saving.hpp"
#include "runtime/dispatch/slot_offer.hpp"
#include "runtime/share/share_book.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/worker_key.hpp"

#include <array>
#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

// The internal state of the `dispatcher`: classes, workers and picks.

namespace coppice::dispatching {

/// Classes of other shards get numbers from this one on.
inline constexpr uint32_t first_foreign_class = uint32_t{1} << 31;

/// A product that may have waiting tasks in a class.
struct ready_product {
  /// Queue position to search from: all tasks up to it are in flight or no
  /// longer waiting.
  std::optional<queue_position> after;
  /// Its entry in `class_state::order`.
  share_book::rank rank;
};

/// Position of a ready class in the scheduling order; the smallest is next.
struct turn {
  /// Rank of the class's next product. It may be too low, since ranks are
  /// raised lazily.
  share_book::rank rank;
  /// A lower bound on the queue position of that product's next task.
  std::optional<queue_position> after{};
  uint32_t task_class = 0;

  auto operator<=>(const turn&) const = default;
};

struct profile;

struct worker_state;

/// The capacity that is reserved for the next task of a class.
struct class_reservation {
  /// The worker with the reservation; null if the class has none.
  worker_state* on = nullptr;
  uint64_t number = 0;
  /// Value of `dispatcher::starts_` at which the reservation counts as stuck.
  uint64_t until = 0;
  std::chrono::milliseconds since{0};
};

struct class_state {
  bool matches(const std::vector<std::string>& kinds,
               const std::vector<std::string>& offered) const;

  /// Returns whether the tasks of this class wait in another shard.
  bool is_foreign() const {
    return at.task_class >= first_foreign_class;
  }

  /// Returns what one task of this class adds to its product's allocation.
  resources charge() const {
    return is_private_queue ? resources{} : size;
  }

  std::string kind;
  resources size;
  bool is_private_queue = false;
  std::vector<std::string> labels;
  std::vector<label_rule> rules;
  /// Rule that could not be parsed, so no node meets it.
  std::string bad_rule;
  std::vector<pool_limit> pools;
  /// Products that may have waiting tasks.
  std::unordered_map<uint32_t, ready_product> ready;
  /// The same products, by their ranks; see `turn`.
  std::set<share_book::rank> order;
  /// Profiles of the workers that can run this class.
  std::set<profile*> matching;
  /// Entry in `turns_` while the class is ready and not set aside.
  turn at{};
  class_reservation saved;
  /// How often the class's reservation got stuck since a task of it last
  /// started.
  uint32_t stuck = 0;

  /// Value of `capacity_version_` when no worker was large enough.
  std::optional<uint64_t> too_large_at;
};

/// Order in which workers are chosen: most free resources first, then least
/// recently used.
struct most_free {
  bool operator()(const worker_state* x, const worker_state* y) const;

  resource by = resource::slots;
};

using worker_order = std::set<worker_state*, most_free>;

/// What workers with the same kinds and labels have in common.
struct profile {
  /// Kinds and labels, both sorted.
  std::vector<std::string> kinds;
  std::vector<std::string> labels;
  size_t workers = 0;
  /// Workers with a free slot, ordered by each resource.
  std::array<worker_order, all_resources.size()> free{
    worker_order{most_free{resource::slots}},
    worker_order{most_free{resource::ram}},
    worker_order{most_free{resource::gpus}}};
  /// Number of ready classes that match.
  size_t ready_classes = 0;
};

using profile_key
  = std::pair<std::vector<std::string>, std::vector<std::string>>;

/// Capacity on a worker that is kept free for tasks that this shard cannot
/// start.
struct held_back_capacity {
  /// The amount held back in the current round of picks.
  resources size;
  /// The last round that held back capacity, and since when every round has
  /// done so without a task taking it.
  uint64_t round = 0;
  std::chrono::milliseconds since{0};
  /// Nothing is held back before this time, because no task took the capacity.
  std::chrono::milliseconds lapsed_until{0};
};

struct worker_state {
  worker_key key;
  /// Entry in `profiles_`; null after the worker withdrew.
  profile* what = nullptr;
  slot_offer offered;
  /// Reserved for picks and claims.
  resources reserved;
  /// Value of `dispatcher::choices_` when this worker was last chosen.
  uint64_t chosen = 0;
  /// The reservations of all shards on this worker.
  saving_news news;
  /// Highest reservation number that the worker has reported.
  uint64_t heard = 0;
  /// Reservations whose task is picked, but not assigned yet.
  std::vector<saving> served;
  /// The tasks of the entries in *served* that are unconfirmed bids, by number.
  std::map<uint64_t, task_id> bids;
  held_back_capacity left;
  /// Until this time, only the class *preempted_for* can get a reservation
  /// here.
  std::chrono::milliseconds rests_until{0};
  /// The class for which attempts on this worker are being preempted, if any.
  const class_state* preempted_for = nullptr;
  /// Cached value of `room_for(0)`.
  slot_offer room;

  /// Returns the capacity available to the task with the reservation *number*.
  /// With 0, returns what tasks without a reservation can use.
  slot_offer room_for(uint64_t number) const;
};

/// The latest demand that the leader of another shard has sent.
struct other_shard {
  /// The demand, with its class numbers translated to local ones.
  proto::Demand demand;
  std::chrono::milliseconds heard_at{0};
  /// Maps the other shard's class numbers to local ones.
  std::map<uint32_t, uint32_t> classes;
};

/// The first large task of a capped product that cannot start yet.
struct cap_wait {
  queue_position at;
  resources size;
  std::chrono::milliseconds since{0};
  /// The last round of picks in which the task was still waiting.
  uint64_t round = 0;
};

/// Temporary changes of a round of picks, which are undone when it ends.
struct round_state {
  struct skipped_product {
    class_state* in;
    uint32_t product;
    std::optional<queue_position> after;
  };

  struct held_back_pick {
    worker_state* on;
    uint32_t product;
    resources size;
  };

  /// Classes whose next task fits on no worker, in scheduling order.
  std::vector<class_state*> blocked;
  std::vector<skipped_product> skipped;
  std::vector<held_back_pick> left;
};

/// A pick whose lease is not committed yet.
struct flight {
  uint32_t task_class;
  queue_position position;
  worker_key worker;
  /// Number of the reservation that the pick has used, or 0.
  uint64_t saving = 0;

  /// The task's new class and position, if a user has changed them since the
  /// pick.
  std::optional<std::pair<uint32_t, queue_position>> moved_to{};
};

} // namespace coppice::dispatching
