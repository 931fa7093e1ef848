// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/dispatch/dispatcher_state.hpp"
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
/// Pure, and owned by the leader of a shard (JOB_SCHEDULER). It keeps no object
/// per waiting task, only the pairs of product and class that may have some, a
/// cursor into the queue for each, and the picks that are not committed yet.
/// The `share_book` says which product is next. Within a product, priority and
/// age decide among the tasks that find room.
///
/// Tasks that wait in other shards take part in each round of picks. The room
/// that they would get is left free, and their own leader takes it.
///
/// A task goes to a node on which it has failed only if no other has room.
/// Among idle workers, it prefers the one that has most of its files.
///
/// Large tasks cannot starve: a class that is overtaken gets a
/// `saving`, like the reservation in EASY backfilling (D. Lifka, The ANL/IBM SP
/// Scheduling System, 1995). Kept room is idle, so only a few have one at a
/// time. Workers pass the savings on to the other shards.
///
/// All shards see the same free room. So a pick of more than a single slot on a
/// shared worker is first a *bid*: it joins the worker's line of savings, and
/// is returned only if those ahead of it leave enough.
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

  /// All savings of this shard on a worker.
  using saving_orders = std::map<worker_key, std::vector<saving>>;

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
  /// @returns Whether its pools or caps may let another task start.
  bool lease_ended(uint32_t product);

  void set_limits(limits_by_product xs);

  /// Replaces what waits in another shard. It is forgotten unless it is
  /// repeated.
  void hear(const proto::Demand& x);

  // -- modifiers: who works ---------------------------------------------------

  /// Replaces the offer of *worker*.
  /// @param labels Labels of the node, such as "gpu=yes".
  /// @param slots Free slots after the assignments that were sent. The
  ///              dispatcher itself subtracts picks that are not settled, but
  ///              not what the caller assigned.
  void offer(const worker_key& worker, const std::vector<std::string>& kinds,
             const std::vector<std::string>& labels, const slot_offer& slots);

  /// Records what a worker that has an offer says about savings.
  void hear(const worker_key& worker, const saving_news& news);

  /// Replaces what products hold on a worker, including the assignments that
  /// were sent. The worker need not have an offer.
  void hear_holdings(const worker_key& worker, holdings held);

  /// Records what a pull of *worker* says about files.
  void hear_files(const worker_key& worker, const proto::Pull& x);

  /// Forgets that.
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

  /// Sets the time, on any steady clock. Without it, no saving ends because
  /// nothing happens.
  void set_time(std::chrono::milliseconds now);

  /// Picks up to *limit* waiting tasks for free slots, and keeps both reserved
  /// until `settled`.
  std::vector<pick> pick_all(queue_reader& queue, size_t limit);

  /// Reports the outcome of a pick: the lease was committed and is visible to
  /// the queue reader, or it was refused. In that case its slots are free
  /// again, and the task is considered again if it still waits. Unknown ids are
  /// ignored.
  /// @returns Whether other tasks may start now, because this one counted
  ///          twice for a pool or a cap until then, or is in another queue.
  bool settled(const task_id& id, bool granted);

  /// Returns the workers whose savings have changed since the last call. Tell
  /// them only after the assignments of all settled picks, or another shard may
  /// take the room.
  saving_orders take_orders();

  /// Returns the attempts that must move aside for waiting tasks of any shard.
  std::vector<attempt_key> make_room(queue_reader& queue,
                                     const std::vector<movable>& attempts);

  // -- properties -------------------------------------------------------------

  const share_book& shares() const {
    return shares_;
  }

  /// Returns what waits in this shard, for a bounded number of the first
  /// products.
  proto::Demand demand(queue_reader& queue);

  /// Returns whether tasks may be waiting in any shard.
  bool has_waiting() const {
    return !turns_.empty();
  }

  bool known_class(uint32_t task_class) const;

  /// Returns whether tasks of *task_class* have pools.
  bool has_pools(uint32_t task_class) const;

  /// Returns whether a worker like this could run tasks of *task_class* if all
  /// its slots were free.
  bool could_run(uint32_t task_class, const std::vector<std::string>& kinds,
                 const std::vector<std::string>& labels,
                 const slot_offer& slots) const;

  /// Returns for each of *classes* whether a task of it would find room, after
  /// those before it have taken theirs.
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

  /// Returns whether a task must leave what is free below a cap to a larger one
  /// ahead of it.
  bool yields_cap(uint32_t product, const resources& size,
                  const queue_position& at) const;

  /// Returns a full pool that keeps tasks of *product* in *task_class* from
  /// running, if there is one.
  std::optional<pool_limit> full_pool(queue_reader& queue, uint32_t product,
                                      uint32_t task_class) const;

  /// Returns whether a worker holds many outputs of *product* for which the
  /// store has no room. Its tasks with outputs then wait, as they would only
  /// add more.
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

  profile* join_profile(std::vector<std::string> kinds,
                        std::vector<std::string> labels);

  /// Gives the workers of a node a label with its name.
  void single_out(const std::string& node);

  void set_offered(worker_state& x, const slot_offer& slots);

  void leave_profile(worker_state& x);

  /// Removes *x* from the orders of its profile, before its numbers change.
  void unlist(worker_state& x);

  void relist(worker_state& x);

  /// Returns the worker for the next task of *x*, or null if none has room.
  /// @param only_unwanted Leave out workers that ready classes could use.
  /// @param avoided Nodes to leave out.
  worker_state* best_worker(const class_state& x, bool only_unwanted,
                            const std::vector<std::string>& avoided = {}) const;

  void reserve(worker_state& x, const resources& size);

  void release(const worker_key& worker, const resources& size, bool granted);

  /// Explains why a class waits although workers match it.
  void explain_room(const class_state& x, why_waiting& out) const;

  // -- files (dispatcher_files.cpp)
  // ----------------------------------------------

  /// Returns the worker that has most of a task's files, among *best* and the
  /// idle ones that are as suitable.
  worker_state* nearest_worker(queue_reader& queue, const class_state& x,
                               const task_id& id, worker_state* best,
                               const std::vector<std::string>& avoided);

  /// Returns whether the next task of *product* in *x* must wait for the store.
  bool waits_for_store(queue_reader& queue, class_state& x, uint32_t product);

  // -- savings (dispatcher_savings.cpp) ---------------------------------------

  /// Returns whether one more class may save.
  bool has_spare_saving() const;

  /// Returns whether room is kept for a task of *x* and *product*.
  /// @param passer The product of a task that overtakes it; 0 if none does.
  bool is_owed(const class_state& x, uint32_t product, uint32_t passer) const;

  /// Gives a saving to a class without room if it `is_owed` one. Returns
  /// whether it did.
  bool try_saving(queue_reader& queue, class_state& x, uint32_t passer);

  /// Does so for the first blocked class that a start on *worker* would
  /// overtake.
  bool save_before(queue_reader& queue, const worker_state& worker,
                   uint32_t passer);

  /// Ends a saving that keeps out a task of *x*, if that has a higher priority
  /// in the same product. Returns whether it did.
  bool overrule_saving(queue_reader& queue, class_state& x);

  /// Drops the savings that no task waits for, and moves those that are stuck.
  void review_savings(queue_reader& queue);

  bool is_stuck(const class_state& x) const;

  /// Makes a bid for a pick, unless it needs none.
  /// @returns Whether the pick must wait for the answer.
  bool bid(class_state& x, worker_state& worker, const task_id& id);

  /// Ends the bids that are in the *line* of a worker.
  void decide_bids(worker_state& x, const std::vector<saving>& line);

  /// Returns whether *x* may save room on *worker*.
  static bool may_save(const class_state& x, const worker_state& worker);

  /// Returns the worker that is closest to having room among the first *n*
  /// after *after* on which *x* may save; null if there is none.
  worker_state* worker_to_save(class_state& x, const worker_key& after, int n);

  void begin_saving(class_state& x, worker_state& on);

  /// Ends the saving of *x*, if it has one.
  /// @param picked The worker that a task of it has got, if any.
  /// @returns The number of the saving if it was on that worker, else 0.
  uint64_t end_saving(class_state& x, const worker_state* picked = nullptr);

  // -- other shards (dispatcher_rivals.cpp) -----------------------------------

  void forget_demand(dispatching::rival_shard& x);

  void forget_old_demands();

  /// Takes room out of this round, and counts it for *product*.
  void hold_back(worker_state& worker, uint32_t product, const resources& size);

  /// Does so for a task that is expected to take it soon, or else skips the
  /// product.
  void leave_room(class_state& x, uint32_t product, worker_state& worker);

  /// Records that somebody has come for room that may have been left.
  void renew_left_room(worker_state& x) const;

  // -- preemption (dispatcher_moves.cpp) --------------------------------------

  /// Returns whether attempts move aside on *worker* for another class than
  /// *x*.
  bool is_cleared_against(const class_state& x,
                          const worker_state& worker) const;

  /// Keeps other tasks of this shard from taking the planned room.
  void protect(const class_state& wanted, worker_state& worker);

  /// Does so for the plan of another shard.
  void protect(const proto::Demand::Clearing& x);

  // -- turns (dispatcher_turns.cpp) -------------------------------------------

  /// Returns the first product of a ready class.
  uint32_t next_product(class_state& x);

  /// Sets a product aside if its pools or the store are full, or its caps are
  /// reached. Returns whether it did.
  bool set_aside(queue_reader& queue, class_state& x, uint32_t product);

  /// Records that the next task of *product* in *x* is above a cap.
  void wait_for_cap(queue_reader& queue, class_state& x, uint32_t product);

  /// Leaves a product of a class out of this round.
  void skip(class_state& x, uint32_t product);

  /// Adds a product to those that may have waiting tasks in a class.
  void add_product(class_state& x, uint32_t product,
                   const std::optional<queue_position>& after);

  /// Counts a pick in the pools of its class, or removes it once it is settled.
  void count_picked(const class_state& x, uint32_t product, bool picked);

  /// Moves a ready class to its place among the others.
  void take_turn(class_state& x);

  void drop_product(class_state& x, uint32_t product);

  /// Moves the products forward that hold less than before.
  void advance_products();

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

  /// Gives a class its turn.
  /// @returns False if it found no room; otherwise the turns have changed.
  bool serve(queue_reader& queue, class_state& x, size_t limit);

  /// Returns whether short tasks of *product* have just ended.
  bool is_quick(uint32_t product) const;

  /// Keeps the next task of *product* from *worker* if it must not have that
  /// room yet. Returns whether it did.
  bool defer(queue_reader& queue, class_state& x, uint32_t product,
             const queue_position& at, worker_state& worker);

  /// Picks a task for `to_lease_`, or makes a bid for it.
  void pick_one(queue_reader& queue, class_state& x, uint32_t product,
                const queue_position& at, worker_state* worker);

  /// Picks further tasks in the same turn, if the product's last one was short.
  void pick_more(queue_reader& queue, class_state& x, uint32_t product,
                 size_t limit);

  void end_round();

  // -- member variables -------------------------------------------------------

  std::unordered_map<uint32_t, class_state> classes_;

  /// Classes with ready products.
  std::set<turn> turns_;

  /// Products and the classes in which they are ready.
  std::set<std::pair<uint32_t, uint32_t>> ready_;

  share_book shares_;

  /// What all nodes with an offer have.
  resources capacity_;

  dispatching::round_state round_;

  /// Number of the current round of picks.
  uint64_t rounds_ = 1;

  /// By the names of their groups.
  std::map<std::string, dispatching::rival_shard> rivals_;

  uint32_t next_foreign_class_ = dispatching::first_foreign_class;

  /// Products to which the last round has left room.
  std::set<uint32_t> left_to_;

  /// By product.
  std::map<uint32_t, dispatching::cap_wait> cap_waits_;

  /// Those of the last plan, until a demand has told them.
  std::vector<proto::Demand::Clearing> clearings_;

  /// A product that another shard has served since the last round; or 0.
  uint32_t passer_ = 0;

  std::map<profile_key, profile> profiles_;

  std::map<worker_key, worker_state> workers_;

  /// The last lists that were not empty; see `Pull`.
  std::map<worker_key, proto::CachedFiles> cached_;
  std::map<worker_key, std::set<uint32_t>> awaiting_store_;

  /// Nodes that tasks ask for by name. Only they need a profile of their own.
  std::set<std::string> named_;

  std::unordered_map<task_id, flight> flights_;

  /// Picks that `pick_all` has not returned yet.
  std::vector<pick> to_lease_;

  /// Number of picks in flight in each pool of a product.
  std::map<std::pair<uint32_t, std::string>, uint32_t> picked_;

  /// Products and classes that wait for a place in a pool, and the position
  /// from which to read their queues again.
  std::map<std::pair<uint32_t, uint32_t>, std::optional<queue_position>> full_;

  uint64_t choices_ = 0;

  /// Number of orders in `profile::free` that a class needs.
  size_t orders_ = 1;

  /// Counts the changes of what workers have in all.
  uint64_t shapes_ = 0;

  /// Classes that have a saving, by its number.
  std::map<uint64_t, class_state*> savers_;

  /// Last number of a saving or a bid.
  uint64_t last_number_ = 0;

  /// Worker of the newest saving; the next search begins after it.
  worker_key last_saved_;

  /// Workers that `take_orders` returns.
  std::set<worker_key> to_tell_;

  /// Number of attempts that all workers have started: the clock of savings.
  uint64_t starts_ = 0;

  std::chrono::milliseconds now_{0};

  /// When `starts_` last changed, and to what.
  std::pair<std::chrono::milliseconds, uint64_t> last_start_{};
};

} // namespace coppice
