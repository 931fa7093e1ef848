// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/slot_offer.hpp"
#include "runtime/dispatch/worker_key.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/task/task_id.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace coppice {

/// Position of a waiting task in the queue of its product and class. Less comes
/// first: the higher priority, then the older task.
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

/// Reads the durable queue. Implemented over the tables of a shard.
class queue_reader {
public:
  virtual ~queue_reader() = default;

  /// Returns the first waiting task of *product* in *task_class* after *after*
  /// (or of all, if that is empty), or `nullopt` if there is none. Takes one
  /// seek: the cost must not depend on how many tasks wait.
  virtual std::optional<queue_position>
  first_after(uint32_t product, uint32_t task_class,
              const std::optional<queue_position>& after)
    = 0;

  /// Returns the number of leased tasks in a pool of *product*.
  virtual uint32_t leased_in(uint32_t product, const std::string& pool) = 0;

  /// Returns the nodes on which the last few attempts of a task have failed.
  /// @pre `first_after` has just returned the task.
  virtual std::vector<std::string> failed_on(const task_id&) {
    return {};
  }
};

/// A pool of a class: limits how many of its tasks run at a time, per product.
struct pool_limit {
  std::string name;
  uint32_t places = 1;

  auto operator<=>(const pool_limit&) const = default;
};

/// Counts the tasks of *product* in *task_class* that come before *position*,
/// up to *limit*, with one read for each.
/// @relates dispatcher
size_t count_ahead(queue_reader& queue, uint32_t product, uint32_t task_class,
                   const queue_position& position, size_t limit);

/// Why tasks of a class are not running.
struct why_waiting {
  enum class cause {
    /// The class was never defined here.
    unknown_class,
    /// No worker offers anything.
    no_worker,
    /// There are workers, but none runs this kind.
    no_such_kind,
    /// Workers run the kind, but none has the labels.
    no_such_labels,
    /// Workers match, but none has as many slots as a task takes.
    too_heavy,
    /// Workers match, but none has a free slot.
    all_busy,
    /// Workers match and have free slots, but none has enough of them.
    not_together,
    /// A slot is free: the task is about to run, or others come first.
    free_slots,
  };

  cause why = cause::unknown_class;
  std::string kind;
  /// Number of workers that offer anything.
  size_t workers = 0;
  /// Number of workers that could run the class.
  size_t matching_workers = 0;
  /// Free slots of the matching workers.
  uint64_t free_slots = 0;
  /// Slots that a task of the class takes.
  uint32_t weight = 1;
  /// Most slots that any matching worker has.
  uint32_t most_slots = 0;
  /// With `no_such_labels`: first rule that no worker meets, or all rules
  /// together if each is met by some worker.
  std::string rule;

  /// Returns whether none of these workers could ever run it.
  bool is_stuck() const noexcept {
    return why >= cause::no_worker && why <= cause::too_heavy;
  }
};

/// Renders *x* as a sentence for users, without a full stop.
/// @relates why_waiting
std::string to_string(const why_waiting& x);

/// Tells users that a pool is full, in a sentence without a full stop.
/// @relates pool_limit
std::string describe_full(const pool_limit& x);

/// Decides which waiting task goes to which worker.
///
/// Pure, and owned by the leader of a shard (JOB_SCHEDULER). It keeps no object
/// per waiting task, only the pairs of product and class that may have some, a
/// cursor into the queue for each, and the picks that are not committed yet.
/// Products take turns, one task each, however many classes their tasks are in:
/// the class whose product was served longest ago is next. Within a product the
/// classes take turns, and within a class the order of the queue decides.
///
/// A task goes to a node on which it has failed only if no other has room.
///
/// Tasks that take several slots cannot starve: the first class in turn that
/// finds no worker with enough free slots gets one reserved, which is given
/// nothing else until it has enough. There is only one such reservation, as in
/// EASY backfilling (D. Lifka, The ANL/IBM SP Scheduling System, 1995).
class dispatcher {
public:
  // -- member types -----------------------------------------------------------

  /// A task that must be leased to a worker.
  struct pick {
    task_id id;
    uint32_t task_class = 0;
    worker_key worker;

    bool operator==(const pick&) const = default;
  };

  // -- constructors, destructors, and assignment operators --------------------

  dispatcher() = default;

  // Not copyable: iterators point into the containers.
  dispatcher(const dispatcher&) = delete;
  dispatcher& operator=(const dispatcher&) = delete;

  // -- modifiers: what waits --------------------------------------------------

  /// Defines what *task_class* needs: a kind, and rules such as "gpu=yes" for
  /// the labels of nodes. Does nothing if the class is known: classes never
  /// change. No node meets a rule that cannot be parsed.
  /// @param weight Slots that a task takes; 0 counts as 1.
  /// @param pools Pools that must each have a free place when a task starts.
  void define_class(uint32_t task_class, const std::string& kind,
                    const std::vector<std::string>& labels, uint32_t weight = 1,
                    const std::vector<pool_limit>& pools = {});

  /// Records that tasks of *product* may wait in *task_class*.
  ///
  /// Must be called for each arrival in the queue, with its position. Without a
  /// position the whole queue of the pair is read again, as a new leader needs.
  /// @pre The class is defined, otherwise nothing happens.
  void mark_ready(uint32_t product, uint32_t task_class,
                  const std::optional<queue_position>& arrived = {});

  /// Records that a place in a pool of *product* was freed.
  void pool_freed(uint32_t product);

  // -- modifiers: who works ---------------------------------------------------

  /// Replaces the offer of *worker*.
  /// @param labels Labels of the node, such as "gpu=yes".
  /// @param slots Free slots after the assignments that were sent. The
  ///              dispatcher itself subtracts picks that are not settled, but
  ///              not what the caller assigned.
  void offer(const worker_key& worker, const std::vector<std::string>& kinds,
             const std::vector<std::string>& labels, const slot_offer& slots);

  /// Forgets the offer of *worker*. Picks for it stay in flight until they are
  /// settled.
  void withdraw(const worker_key& worker);

  // -- modifiers: who gets what -----------------------------------------------

  /// Reserves the slots for a task of *task_class* that is being submitted, so
  /// that submit and lease can be one command. Must be followed by one call of
  /// `claim_settled`.
  /// @returns A worker, or `nullopt` if no matching one has free slots, if the
  ///          class has pools, or if tasks that it could run may be waiting
  ///          already.
  std::optional<worker_key> claim(uint32_t task_class);

  /// Reports the outcome of a `claim`: the task was leased to *worker*, or it
  /// was not and the slots are free again.
  void claim_settled(uint32_t task_class, const worker_key& worker,
                     bool granted);

  /// Picks up to *limit* waiting tasks for free slots, and keeps both reserved
  /// until `settled`.
  std::vector<pick> pick_all(queue_reader& queue, size_t limit);

  /// Reports the outcome of a pick: the lease was committed and is visible to
  /// the queue reader, or it was refused. In that case its slots are free
  /// again, and the task is considered again if it still waits. Unknown ids are
  /// ignored.
  /// @returns Whether other tasks may start now, because this one took two
  ///          places in a pool until then.
  bool settled(const task_id& id, bool granted);

  // -- properties -------------------------------------------------------------

  bool known_class(uint32_t task_class) const;

  /// Returns whether tasks of *task_class* have pools.
  bool has_pools(uint32_t task_class) const;

  /// Returns whether a worker like this could run tasks of *task_class* if all
  /// its slots were free.
  bool could_run(uint32_t task_class, const std::vector<std::string>& kinds,
                 const std::vector<std::string>& labels,
                 const slot_offer& slots) const;

  /// Returns whether *id* was picked and is not settled.
  bool in_flight(const task_id& id) const;

  /// Returns the number of picks that are not settled.
  size_t in_flight() const;

  /// Returns the number of slots that `pick_all` could fill, over all workers.
  uint64_t free_slots() const;

  /// Returns the number of product and class pairs that may have waiting tasks.
  size_t ready_pairs() const;

  /// Returns why tasks of *task_class* are not running.
  why_waiting explain(uint32_t task_class) const;

  /// Returns a full pool that keeps tasks of *product* in *task_class* from
  /// running, if there is one.
  std::optional<pool_limit> full_pool(queue_reader& queue, uint32_t product,
                                      uint32_t task_class) const;

private:
  // -- member types -----------------------------------------------------------

  /// A product that may have waiting tasks in a class.
  struct ready_product {
    /// Position to search from: everything up to it is in flight or gone.
    std::optional<queue_position> after;
    /// When it was last served, as far as `class_state::order` knows.
    uint64_t served = 0;
  };

  /// Position of a class among those that are ready; less is next.
  struct turn {
    /// When its next product was last served, as far as is known: another class
    /// may have served it since. Never later than the truth.
    uint64_t product_served = 0;
    /// When the class itself was last served.
    uint64_t class_served = 0;
    uint32_t task_class = 0;

    auto operator<=>(const turn&) const = default;
  };

  struct profile;

  struct class_state {
    bool matches(const std::vector<std::string>& kinds,
                 const std::vector<std::string>& labels) const;

    std::string kind;
    uint32_t weight = 1;
    std::vector<label_rule> rules;
    /// Rule that could not be parsed, so no node meets it.
    std::string bad_rule;
    std::vector<pool_limit> pools;
    /// Products that may have waiting tasks.
    std::unordered_map<uint32_t, ready_product> ready;
    /// The same products, by when they were last served.
    std::set<std::pair<uint64_t, uint32_t>> order;
    /// Profiles of the workers that can run it.
    std::set<profile*> matching;
    /// Entry in `turns_` while it is ready and not set aside.
    turn at{};
  };

  struct worker_state;

  /// Order in which workers are chosen: most free slots, then longest unused.
  struct most_free {
    bool operator()(const worker_state* x, const worker_state* y) const;
  };

  /// What workers with the same kinds and labels have in common.
  struct profile {
    /// Kinds and labels, both sorted.
    std::vector<std::string> kinds;
    std::vector<std::string> labels;
    size_t workers = 0;
    /// Workers with a free slot.
    std::set<worker_state*, most_free> free;
    /// Number of ready classes that match.
    size_t ready_classes = 0;
  };

  using profile_key
    = std::pair<std::vector<std::string>, std::vector<std::string>>;

  struct worker_state {
    worker_key key;
    /// Entry in `profiles_`; null after the worker withdrew.
    profile* what = nullptr;
    slot_offer offered;
    /// Slots that are reserved for picks and claims.
    uint32_t reserved = 0;
    /// When it was last chosen, counted in choices.
    uint64_t chosen = 0;

    slot_offer left() const {
      return offered.less(reserved);
    }
  };

  struct flight {
    uint32_t task_class;
    queue_position position;
    worker_key worker;
  };

  // -- member functions -------------------------------------------------------

  profile* join_profile(std::vector<std::string> kinds,
                        std::vector<std::string> labels);

  /// Gives the workers of a node a label with its name.
  void single_out(const std::string& node);

  void leave_profile(worker_state& x);

  /// Applies *change* to the numbers of *x* and moves it to its new place.
  template <class F>
  void update(worker_state& x, F change);

  /// Returns the worker for the next task of *x*, or null if none has room.
  /// @param only_unwanted Leave out workers that ready classes could use.
  /// @param avoided Nodes to leave out.
  worker_state* best_worker(const class_state& x, bool only_unwanted,
                            const std::vector<std::string>& avoided = {}) const;

  /// Returns the worker to reserve for the next task of *x*, or null: of those
  /// with enough slots in all, the one with the most free slots.
  worker_state* worker_to_save(const class_state& x) const;

  void reserve(worker_state& x, uint32_t weight);

  void release(const worker_key& worker, uint32_t weight, bool granted);

  /// Returns the product of a ready class that was served longest ago.
  uint32_t next_product(class_state& x);

  /// Does the same, but sets aside products whose pools are full. Returns
  /// `nullopt` if none is left.
  std::optional<uint32_t> next_with_place(queue_reader& queue,
                                          uint32_t task_class, class_state& x);

  /// Adds a product to those that may have waiting tasks in a class.
  void add_product(class_state& x, uint32_t product,
                   const std::optional<queue_position>& after);

  /// Counts a pick in the pools of its class, or removes it once it is settled.
  void count_picked(const class_state& x, uint32_t product, bool picked);

  /// Moves a ready class to its place among the others.
  void take_turn(class_state& x);

  void drop_product(class_state& x, uint32_t product);

  /// Records that a task of the product and the class was served.
  void count_served(class_state& x, uint32_t product);

  std::optional<queue_position>
  next_waiting(queue_reader& queue, uint32_t task_class, uint32_t product,
               ready_product& x) const;

  /// Returns whether a task of the class waits that is not in flight.
  bool has_waiting(queue_reader& queue, uint32_t task_class, class_state& x);

  std::optional<pick> pick_one(queue_reader& queue, uint32_t task_class,
                               class_state& x);

  // -- member variables -------------------------------------------------------

  std::unordered_map<uint32_t, class_state> classes_;

  /// Classes with ready products.
  std::set<turn> turns_;

  /// When each product was last served, counted in picks.
  std::unordered_map<uint32_t, uint64_t> served_;

  uint64_t picks_ = 0;

  std::map<profile_key, profile> profiles_;

  std::map<worker_key, worker_state> workers_;

  /// Nodes that tasks ask for by name. Only they need a profile of their own.
  std::set<std::string> named_;

  std::unordered_map<task_id, flight> flights_;

  /// Number of picks in flight in each pool of a product.
  std::map<std::pair<uint32_t, std::string>, uint32_t> picked_;

  /// Products and classes that wait for a place in a pool, and the position
  /// from which to read their queues again.
  std::map<std::pair<uint32_t, uint32_t>, std::optional<queue_position>> full_;

  uint64_t choices_ = 0;

  /// Worker reserved for a single class, during one `pick_all`.
  worker_state* saved_ = nullptr;
};

} // namespace coppice
