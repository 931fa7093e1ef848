// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/saving.hpp"
#include "runtime/dispatch/slot_offer.hpp"
#include "runtime/share/holdings.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// What an attempt has taken from a `slot_pool`.
struct booking {
  booking(resources taken = {}, std::vector<std::string> gpus = {}) // NOLINT
    : size(taken),
      devices(std::move(gpus)) {}

  booking(uint32_t slots) : size(slots) {} // NOLINT

  resources size;
  /// Names of its GPUs.
  std::vector<std::string> devices;
  uint32_t product = 0;
};

/// The slots, memory and GPUs of a worker, which several shards share. Each
/// shard has its own part of the worker (a user), and each user offers its
/// share of the free slots to the leader of its shard. Two leaders may use the
/// same offer at the same time: whoever finds no room then waits a moment, and
/// gives the task back. So only the pool books anything.
///
/// Thread-safe.
class slot_pool {
public:
  /// @param devices Names of the GPUs.
  explicit slot_pool(uint32_t slots, uint64_t ram_mib = 0,
                     std::vector<std::string> devices = {});

  /// Returns a pool with as many slots of its own, and the same memory and
  /// GPUs. For the node's own cluster, which must not wait for a slot.
  std::shared_ptr<slot_pool> with_own_slots() const;

  // -- modifiers --------------------------------------------------------------

  /// Adds a user.
  void join();

  /// Removes a user. It must have given back everything that it took.
  void leave();

  /// Takes *size*, or nothing if less is free.
  std::optional<booking> take(const resources& size, uint32_t product = 0);

  /// Takes *x* for work that already runs, even if there is not so much.
  void occupy(const booking& x);

  void give_back(const booking& x);

  /// Takes room out of the pool, for a service. Tasks that have it keep it
  /// until they end: see `is_vacated`.
  /// @returns `nullopt` if other services have too much.
  std::optional<booking> set_aside(const resources& size);

  /// Does the same for a service that already runs.
  void keep_aside(const booking& x);

  /// Undoes either.
  void put_back(const booking& x);

  /// Records that work in *n* taken slots can outlive this process, or, with a
  /// negative number, has ended.
  void count_adoptable(int64_t n);

  /// Tells its users to ask for no more tasks.
  void close() {
    is_closed_ = true;
  }

  /// Replaces the savings of a shard. New ones go to the end of the line.
  /// @returns Whether anything has changed.
  bool save(uint32_t shard, const std::vector<saving>& xs);

  // -- properties -------------------------------------------------------------

  /// Returns the number of taken slots.
  /// @param with_adoptable Whether those of `count_adoptable` count.
  uint32_t taken(bool with_adoptable) const;

  /// Returns what one user may offer: at least one slot while any is free,
  /// because the others may have no work.
  /// @param held Gets what products hold at the same moment.
  slot_offer share(holdings* held = nullptr) const;

  /// Returns the savings as the leader of *shard* sees them.
  saving_news news_for(uint32_t shard) const;

  bool has_gpus() const;

  /// Returns whether no task has any of the room that was set aside as *x*.
  bool is_vacated(const booking& x) const;

  /// Returns all that it has, including what is set aside.
  resources capacity() const;

  bool is_closed() const {
    return is_closed_;
  }

  /// Returns how often `take` has succeeded.
  uint64_t starts() const {
    return starts_;
  }

private:
  /// What pools with their own slots have in common, and the lock for all.
  struct machine;

  resources idle() const;

  /// Returns what is not set aside.
  resources for_tasks() const;

  void add_aside(const booking& x);

  void book(const booking& x);

  std::shared_ptr<machine> machine_;
  uint32_t total_;
  uint32_t taken_ = 0;
  uint32_t aside_ = 0;
  holdings held_;
  int64_t adoptable_ = 0;
  uint32_t users_ = 0;
  std::atomic<uint64_t> starts_ = 0;
  std::atomic<bool> is_closed_ = false;
};

} // namespace coppice
