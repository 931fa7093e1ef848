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

// What the `dispatcher` knows about classes, workers and picks. For it only.

namespace coppice::dispatching {

/// Classes of other shards get numbers from this one on.
inline constexpr uint32_t first_foreign_class = uint32_t{1} << 31;

/// A product that may have waiting tasks in a class.
struct ready_product {
  /// Position to search from: everything up to it is in flight or gone.
  std::optional<queue_position> after;
  /// Its entry in `class_state::order`.
  share_book::rank rank;
};

/// Position of a class among those that are ready; less is next.
struct turn {
  /// That of its next product, or less: ranks are raised only when they matter.
  share_book::rank rank;
  /// Where that product's next task is, or less.
  std::optional<queue_position> after{};
  uint32_t task_class = 0;

  auto operator<=>(const turn&) const = default;
};

struct profile;

struct worker_state;

/// The saving of a class.
struct class_saving {
  /// Null if it has none.
  worker_state* on = nullptr;
  uint64_t number = 0;
  /// Value of `starts_` at which it counts as stuck.
  uint64_t until = 0;
  std::chrono::milliseconds since{0};
};

struct class_state {
  bool matches(const std::vector<std::string>& kinds,
               const std::vector<std::string>& offered) const;

  /// Returns whether its tasks wait in another shard.
  bool is_foreign() const {
    return at.task_class >= first_foreign_class;
  }

  /// Returns what one of its tasks adds to the holdings of its product.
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
  /// Profiles of the workers that can run it.
  std::set<profile*> matching;
  /// Entry in `turns_` while it is ready and not set aside.
  turn at{};
  class_saving saved;
  /// Number of its savings that got stuck since it was last served.
  uint32_t stuck = 0;

  /// Value of `shapes_` when no worker was large enough.
  std::optional<uint64_t> too_large_at;
};

/// Order in which workers are chosen: most room, then longest unused.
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

/// Room on a worker that is left to tasks which this shard cannot start.
struct left_room {
  /// In this round of picks.
  resources size;
  /// The last round that left any, and since when each has done so in vain.
  uint64_t round = 0;
  std::chrono::milliseconds since{0};
  /// None is left before this time, because nobody came for it.
  std::chrono::milliseconds lapsed_until{0};
};

struct worker_state {
  worker_key key;
  /// Entry in `profiles_`; null after the worker withdrew.
  profile* what = nullptr;
  slot_offer offered;
  /// Reserved for picks and claims.
  resources reserved;
  /// When it was last chosen, counted in choices.
  uint64_t chosen = 0;
  saving_news news;
  /// Highest number that it has had in its line.
  uint64_t heard = 0;
  /// Savings whose task is picked, but not assigned yet.
  std::vector<saving> served;
  /// The tasks of those that are only bids, by number.
  std::map<uint64_t, task_id> bids;
  left_room left;
  /// Until this time, no class but *cleared_for* gets a saving here.
  std::chrono::milliseconds rests_until{0};
  /// The class for which attempts move aside meanwhile, if any.
  const class_state* cleared_for = nullptr;
  /// `room_for(0)`.
  slot_offer room;

  /// Returns the room for the task of a saving; 0: for any other.
  slot_offer room_for(uint64_t number) const;
};

/// What another shard has said.
struct rival_shard {
  /// With the numbers that its classes have here.
  proto::Demand demand;
  std::chrono::milliseconds heard_at{0};
  /// These numbers, by its own.
  std::map<uint32_t, uint32_t> classes;
};

/// The first task of a product for which its caps have no room yet.
struct cap_wait {
  queue_position at;
  resource lacks = resource::slots;
  std::chrono::milliseconds since{0};
  /// The last round of picks that has found it.
  uint64_t round = 0;
};

/// What a round of picks changes only while it lasts.
struct round_state {
  struct skipped_product {
    class_state* in;
    uint32_t product;
    std::optional<queue_position> after;
  };

  struct room_for_product {
    worker_state* on;
    uint32_t product;
    resources size;
  };

  /// Classes that have found no room, in the order of their turns.
  std::vector<class_state*> blocked;
  std::vector<skipped_product> skipped;
  std::vector<room_for_product> left;
};

struct flight {
  uint32_t task_class;
  queue_position position;
  worker_key worker;
  /// The saving that it has used, or 0.
  uint64_t saving = 0;

  /// Its class and position, if a user has changed them since it was picked.
  std::optional<std::pair<uint32_t, queue_position>> moved_to{};
};

} // namespace coppice::dispatching
