// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/dispatch/dispatcher_state.hpp"
#include "runtime/dispatch/promotion_book.hpp"
#include "runtime/dispatch/why_waiting.hpp"
#include "runtime/share/move_plan.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace coppice {

/// Decides which waiting task goes to which worker.
///
/// The dispatcher does no I/O, and is owned by the leader of a shard
/// (JOB_SCHEDULER). It keeps no object per waiting task, only the pairs of
/// product and class that may have waiting tasks, a queue cursor for each pair,
/// and the picks that are not committed yet. The `share_book` decides which
/// product is next. Within a product, priority and age decide among the tasks
/// that fit.
///
/// Tasks that wait in other shards take part in each round of picks. The
/// capacity that they would get is left free for their own leader to assign.
///
/// A task goes to a node on which it has failed only if it fits on no other.
/// Among idle workers, it prefers the one that has cached most of its files.
///
/// Large tasks cannot starve: a class that is overtaken gets a reservation
/// (`saving`), as in EASY backfilling (D. Lifka, The ANL/IBM SP Scheduling
/// System, 1995). Reserved capacity is idle, so only a few classes have a
/// reservation at a time. Workers pass the reservations on to the other shards.
///
/// All shards see the same free capacity. So a pick of more than a single slot
/// on a shared worker is first a *bid*: it joins the worker's queue of
/// reservations, and is returned only if the reservations ahead of it leave
/// enough.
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

  /// For each worker, the complete list of this shard's reservations on it.
  using reservation_updates = std::map<worker_key, std::vector<saving>>;

  // -- constructors, destructors, and assignment operators --------------------

  dispatcher() = default;

  // Not copyable: iterators point into the containers.
  dispatcher(const dispatcher&) = delete;
  dispatcher& operator=(const dispatcher&) = delete;

  // -- modifiers: what waits --------------------------------------------------

  /// Defines what *task_class* needs: a kind, and rules such as "gpu=yes" for
  /// the labels of nodes. Does nothing if the class is known: classes never
  /// change. No node meets a rule that cannot be parsed.
  /// @param size What a task takes; 0 slots count as 1.
  /// @param pools Pools that must each have a free place when a task starts.
  void define_class(uint32_t task_class, const std::string& kind,
                    const std::vector<std::string>& labels, resources size = 1,
                    const std::vector<pool_limit>& pools = {});

  /// Records that tasks of *product* may wait in *task_class*.
  ///
  /// Must be called for each arrival in the queue, with its position. Without a
  /// position the whole queue of the pair is read again, as a new leader needs.
  /// @pre The class is defined, otherwise nothing happens.
  void mark_ready(uint32_t product, uint32_t task_class,
                  const std::optional<queue_position>& arrived = {});

  /// Records that a lease of *product* has ended.
  /// @returns Whether the product's pools or caps may allow another task to
  ///          start.
  bool lease_ended(uint32_t product);

  void set_limits(limits_by_product xs);

  /// Replaces the demand (the waiting tasks) of another shard. A demand expires
  /// unless it is repeated.
  void hear(const proto::Demand& x);

  // -- modifiers: who works ---------------------------------------------------

  /// Replaces the offer of *worker*.
  /// @param labels Labels of the node, such as "gpu=yes".
  /// @param slots Free slots after the assignments that were sent. The
  ///              dispatcher itself subtracts picks that are not settled, but
  ///              not what the caller assigned.
  void offer(const worker_key& worker, const std::vector<std::string>& kinds,
             const std::vector<std::string>& labels, const slot_offer& slots);

  /// Records the reservations that a worker reports. Ignored unless the worker
  /// has an offer.
  void hear(const worker_key& worker, const saving_news& news);

  /// Replaces the resources allocated to each product on a worker, including
  /// the assignments that were sent. The worker need not have an offer.
  void hear_holdings(const worker_key& worker, holdings held);

  /// Records which files *worker* has cached, and for which products it has
  /// outputs that wait for space in the store.
  void hear_files(const worker_key& worker, const proto::Pull& x);

  /// Forgets what `hear_files` has recorded for *worker*.
  void forget_files(const worker_key& worker);

  /// Records that a task of *product* has ended on its worker.
  void hear_end(uint32_t product, bool was_short);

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

  /// Sets the current time, on any steady clock. Without calls of this, a
  /// reservation never times out in an idle cluster.
  void set_time(std::chrono::milliseconds now);

  /// Picks up to *limit* waiting tasks for free slots, and keeps both reserved
  /// until `settled`.
  std::vector<pick> pick_all(queue_reader& queue, size_t limit);

  /// Reports the outcome of a pick: the lease was committed and is visible to
  /// the queue reader, or it was refused. In that case its slots are free
  /// again, and the task is considered again if it still waits. Unknown ids are
  /// ignored.
  /// @returns Whether other tasks may be able to start: this task counted twice
  ///          against a pool or a cap until it was settled, or it has moved to
  ///          another queue.
  bool settled(const task_id& id, bool granted);

  /// Returns the reservations of the workers on which they have changed since
  /// the last call. Send them only after the assignments of all settled picks,
  /// or another shard may take the capacity.
  reservation_updates take_orders();

  /// Returns the attempts to preempt for the waiting tasks of any shard.
  std::vector<attempt_key> make_room(queue_reader& queue,
                                     const std::vector<movable>& attempts);

  // -- properties -------------------------------------------------------------

  const share_book& shares() const {
    return shares_;
  }

  /// Summarizes the waiting tasks of this shard for the other shards. Only a
  /// limited number of queues are included, in scheduling order.
  proto::Demand demand(queue_reader& queue);

  /// Returns whether tasks may be waiting in any shard.
  bool has_waiting() const {
    return !turns_.empty();
  }

  /// Returns whether *task_class* has been defined.
  bool known_class(uint32_t task_class) const;

  /// Returns whether tasks of *task_class* have pools.
  bool has_pools(uint32_t task_class) const;

  /// Returns whether a worker like this could run tasks of *task_class* if all
  /// its slots were free.
  bool could_run(uint32_t task_class, const std::vector<std::string>& kinds,
                 const std::vector<std::string>& labels,
                 const slot_offer& slots) const;

  /// Returns for each of *classes* whether one of its tasks would fit on a
  /// worker, after one task of each earlier entry has been placed.
  /// @param avoided Nodes to leave out.
  std::vector<bool> rooms_for(const std::vector<uint32_t>& classes,
                              const std::set<std::string>& avoided) const;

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

  /// Returns whether a task must wait so that a larger task ahead of it, of the
  /// same product, can start within the product's cap.
  bool yields_to_larger_task(uint32_t product, const resources& size,
                             const queue_position& at) const;

  /// Returns a full pool that keeps tasks of *product* in *task_class* from
  /// running, if there is one.
  std::optional<pool_limit> full_pool(queue_reader& queue, uint32_t product,
                                      uint32_t task_class) const;

  /// Returns whether a worker holds many outputs of *product* for which the
  /// store has no space. The product's tasks with outputs then wait, as they
  /// would only add more.
  bool awaits_store(uint32_t product) const;

private:
  // -- member types -----------------------------------------------------------

  using ready_product = dispatching::ready_product;
  using turn = dispatching::turn;
  using class_state = dispatching::class_state;
  using most_free = dispatching::most_free;
  using profile = dispatching::profile;
  using profile_key = dispatching::profile_key;
  using worker_state = dispatching::worker_state;
  using flight = dispatching::flight;

  // -- workers (dispatcher_workers.cpp) ---------------------------------------

  /// Counts a worker in the profile with these kinds and labels, which is
  /// created if it is new.
  profile* join_profile(std::vector<std::string> kinds,
                        std::vector<std::string> labels);

  /// Adds a label with the node's name to its workers, so that rules can match
  /// it.
  void label_with_node_name(const std::string& node);

  void set_offered(worker_state& x, const slot_offer& slots);

  void leave_profile(worker_state& x);

  /// Removes *x* from the sorted sets of its profile. Call this before changing
  /// its free resources, and `relist` afterwards.
  void unlist(worker_state& x);

  /// Recomputes the free resources of *x*, and lists it among the free workers
  /// of its profile if it has a free slot.
  void relist(worker_state& x);

  /// Returns the worker for the next task of *x*, or null if it fits on none.
  /// @param only_unwanted Leave out workers that ready classes could use.
  /// @param avoided Nodes to leave out.
  worker_state* best_worker(const class_state& x, bool only_unwanted,
                            const std::vector<std::string>& avoided = {}) const;

  void reserve(worker_state& x, const resources& size);

  void release(const worker_key& worker, const resources& size, bool granted);

  /// Explains why a class waits although workers match it.
  void explain_capacity(const class_state& x, why_waiting& out) const;

  // -- files (dispatcher_files.cpp) -------------------------------------------

  /// Returns the worker that has cached most of a task's files, among *best*
  /// and the idle workers that are equally suitable.
  worker_state* nearest_worker(queue_reader& queue, const class_state& x,
                               const task_id& id, worker_state* best,
                               const std::vector<std::string>& avoided);

  /// Returns whether the next task of *product* in *x* must wait for the store.
  bool waits_for_store(queue_reader& queue, class_state& x, uint32_t product);

  // -- reservations (dispatcher_savings.cpp) ----------------------------------

  /// Returns whether one more class may get a reservation.
  bool can_add_reservation() const;

  /// Returns whether fairness entitles a task of *x* and *product* to a
  /// reservation.
  /// @param overtaker The product of a task that overtakes it; 0 if none does.
  bool deserves_reservation(const class_state& x, uint32_t product,
                            uint32_t overtaker) const;

  /// Gives a reservation to a class that fits on no worker, if
  /// `deserves_reservation` holds. Returns whether it did.
  bool try_to_reserve(queue_reader& queue, class_state& x, uint32_t overtaker);

  /// Gives a reservation to the first blocked class that a start on *worker*
  /// would overtake. Returns whether it did.
  bool reserve_for_overtaken(queue_reader& queue, const worker_state& worker,
                             uint32_t overtaker);

  /// Ends a reservation that blocks a task of *x*, if that task has a higher
  /// priority in the same product. Returns whether it did.
  bool override_reservation(queue_reader& queue, class_state& x);

  /// Drops the reservations that no task waits for, and moves stuck ones to
  /// another worker.
  void reconcile_reservations(queue_reader& queue);

  /// Returns whether the reservation of *x* has waited too long, or its worker
  /// has become unsuitable.
  bool is_stuck(const class_state& x) const;

  /// Asks a shared worker to confirm a pick, unless the pick needs no
  /// confirmation.
  /// @returns Whether the pick must wait for the answer.
  bool bid(class_state& x, worker_state& worker, const task_id& id);

  /// Accepts or rejects the bids that appear in *line*, the queue of
  /// reservations that a worker has reported.
  void decide_bids(worker_state& x, const std::vector<saving>& line);

  /// Returns whether *worker* matches *x* and is large enough for a
  /// reservation.
  static bool may_reserve_on(const class_state& x, const worker_state& worker);

  /// Returns the worker on which a task of *x* is closest to fitting, among the
  /// first *n* suitable workers after *after*; null if there is none.
  worker_state* worker_to_reserve_on(class_state& x, const worker_key& after,
                                     int n);

  void begin_reservation(class_state& x, worker_state& on);

  /// Ends the reservation of *x*, if it has one.
  /// @param picked The worker for which a task of *x* was picked, if any.
  /// @returns The number of the reservation if it was on that worker, else 0.
  uint64_t end_reservation(class_state& x,
                           const worker_state* picked = nullptr);

  // -- other shards (dispatcher_rivals.cpp) -----------------------------------

  void forget_demand(dispatching::other_shard& x);

  void forget_old_demands();

  /// Keeps *size* on *worker* free for this round, and charges it to *product*.
  void hold_back(worker_state& worker, uint32_t product, const resources& size);

  /// Calls `hold_back` for a task that is expected to take the capacity soon.
  /// Otherwise skips the product for this round.
  void hold_back_or_skip(class_state& x, uint32_t product,
                         worker_state& worker);

  /// Restarts the timeout for held-back capacity on *x*, because a task has
  /// come to use the worker.
  void renew_hold_back(worker_state& x) const;

  // -- preemption (dispatcher_moves.cpp) --------------------------------------

  /// Returns whether attempts on *worker* are being preempted for a class other
  /// than *x*.
  bool is_preempted_for_other(const class_state& x,
                              const worker_state& worker) const;

  /// Keeps other tasks of this shard from taking the capacity that preemption
  /// frees for *wanted*.
  void protect(const class_state& wanted, worker_state& worker);

  /// Protects the capacity that another shard frees by preemption.
  void protect(const proto::Demand::Clearing& x);

  // -- turns (dispatcher_turns.cpp) -------------------------------------------

  /// Returns the product that is next in fair-share order in a ready class.
  uint32_t next_product(class_state& x);

  /// Excludes a product of a class from scheduling if one of its pools or the
  /// store is full, or a cap is reached. Returns whether it did.
  bool set_aside(queue_reader& queue, class_state& x, uint32_t product);

  /// Returns whether the next task of *product* in *x* would start if enough
  /// resources became free.
  bool lacks_only_resources(queue_reader& queue, class_state& x,
                            uint32_t product);

  /// Reserves capacity below the caps of *product* for its next task in *x*,
  /// which cannot start in this round.
  void wait_for_cap(queue_reader& queue, class_state& x, uint32_t product);

  /// Leaves a product of a class out of this round.
  void skip(class_state& x, uint32_t product);

  /// Adds a product to those that may have waiting tasks in a class.
  void add_product(class_state& x, uint32_t product,
                   const std::optional<queue_position>& after);

  /// Counts a pick in the pools of its class, or removes it once it is settled.
  void count_picked(const class_state& x, uint32_t product, bool picked);

  /// Updates the position of a ready class in `turns_`.
  void take_turn(class_state& x);

  void drop_product(class_state& x, uint32_t product);

  /// Re-ranks the products whose allocation may have shrunk.
  void advance_products(queue_reader& queue);

  /// Returns the rank of the next task of *product* in *x*.
  share_book::rank rank_in(const class_state& x, uint32_t product) const;

  /// Like `rank_in`, but returns `nullopt` unless that task is promoted.
  std::optional<share_book::rank> promoted_rank(const class_state& x,
                                                uint32_t product) const;

  /// Returns the first waiting task of *product* that lacks only resources,
  /// unless that task is in another shard or nothing can overtake it.
  std::optional<promotion_book::waiting_task>
  promotion_candidate(queue_reader& queue, uint32_t product);

  bool has_several_classes(uint32_t product) const;

  /// Finds the next task that is not in flight, and moves the cursor just
  /// before it.
  std::optional<queue_position>
  next_waiting(queue_reader& queue, uint32_t task_class, uint32_t product,
               ready_product& x);

  /// Returns the product and position of the next task of a class that is not
  /// in flight.
  std::optional<std::pair<uint32_t, queue_position>> peek(queue_reader& queue,
                                                          class_state& x);

  // -- picks (dispatcher.cpp) -------------------------------------------------

  /// Tries to schedule the next task of a class.
  /// @returns False if the task fits on no worker; otherwise `turns_` has
  ///          changed.
  bool serve(queue_reader& queue, class_state& x, size_t limit);

  /// Returns whether short tasks of *product* have just ended.
  bool is_quick(uint32_t product) const;

  /// Postpones the next task of *product* if it must not start on *worker* yet,
  /// because of prefetching, a cap or a reservation. Returns whether it did.
  bool defer(queue_reader& queue, class_state& x, uint32_t product,
             const queue_position& at, worker_state& worker);

  /// Picks a task for `to_lease_`, or makes a bid for it.
  void pick_one(queue_reader& queue, class_state& x, uint32_t product,
                const queue_position& at, worker_state* worker);

  /// Picks more tasks in the same turn, if the product's last task was short.
  void pick_more(queue_reader& queue, class_state& x, uint32_t product,
                 size_t limit);

  void end_round();

  // -- member variables -------------------------------------------------------

  std::unordered_map<uint32_t, class_state> classes_;

  /// The classes that may have waiting tasks, in scheduling order.
  std::set<turn> turns_;

  /// Products and the classes in which they are ready.
  std::set<std::pair<uint32_t, uint32_t>> ready_;

  share_book shares_;

  promotion_book promotions_;

  /// Total resources of all nodes that have an offer.
  resources capacity_;

  dispatching::round_state round_;

  /// Number of the current round of picks.
  uint64_t rounds_ = 1;

  /// The demands of the other shards, by group name.
  std::map<std::string, dispatching::other_shard> other_shards_;

  /// The number for the next class of tasks that wait in another shard.
  uint32_t next_foreign_class_ = dispatching::first_foreign_class;

  /// Products for which the last round held back capacity.
  std::set<uint32_t> left_to_;

  /// For each product, the first large task that waits because of a cap.
  std::map<uint32_t, dispatching::cap_wait> cap_waits_;

  /// The preemptions of the last plan, until `demand` has reported them.
  std::vector<proto::Demand::Clearing> clearings_;

  /// A product that another shard has served since the last round; or 0.
  uint32_t overtaking_product_ = 0;

  std::map<profile_key, profile> profiles_;

  std::map<worker_key, worker_state> workers_;

  /// The last non-empty list of cached files from each worker; see `Pull`.
  std::map<worker_key, proto::CachedFiles> cached_;
  /// For each worker, the products whose outputs wait for space in the store.
  std::map<worker_key, std::set<uint32_t>> awaiting_store_;

  /// Nodes that tasks refer to by name. Only these need a separate profile.
  std::set<std::string> named_;

  /// The picks that are not settled yet.
  std::unordered_map<task_id, flight> flights_;

  /// Picks that `pick_all` has not returned yet.
  std::vector<pick> to_lease_;

  /// Number of picks in flight in each pool of a product.
  std::map<std::pair<uint32_t, std::string>, uint32_t> picked_;

  /// Products and classes that wait for a place in a pool, and the position
  /// from which to read their queues again.
  std::map<std::pair<uint32_t, uint32_t>, std::optional<queue_position>> full_;

  /// Number of times that a worker was chosen; see `worker_state::chosen`.
  uint64_t choices_ = 0;

  /// Number of the sorted sets in `profile::free` that are in use.
  size_t orders_ = 1;

  /// Incremented whenever the profile or total resources of a worker change.
  uint64_t capacity_version_ = 0;

  /// Classes that have a reservation, by the reservation's number.
  std::map<uint64_t, class_state*> reserving_classes_;

  /// Last number given to a reservation or a bid.
  uint64_t last_number_ = 0;

  /// Worker of the newest reservation; the next search begins after it.
  worker_key last_reserved_worker_;

  /// Workers whose reservations have changed since the last `take_orders`.
  std::set<worker_key> workers_to_notify_;

  /// Number of attempts that all workers have started. The age of a reservation
  /// is measured in these starts.
  uint64_t starts_ = 0;

  std::chrono::milliseconds now_{0};

  /// When `starts_` last changed, and to what.
  std::pair<std::chrono::milliseconds, uint64_t> last_start_{};
};

} // namespace coppice
