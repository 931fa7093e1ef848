// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/worker_key.hpp"
#include "runtime/share/holdings.hpp"
#include "runtime/share/product_limits.hpp"

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Tracks each product's allocation in the whole cluster, and ranks the
/// products for fair-share scheduling.
///
/// The *level* of a product is the largest fraction that it holds of any
/// contended resource, divided by its share (A. Ghodsi et al., Dominant
/// Resource Fairness, 2011). Slots always count. Memory and GPUs count for a
/// task that requests them, while several products wait for them.
///
/// Workers report allocations together with their free
/// capacity. So allocations cover all shards, and resources never count as both
/// free and held.
class share_book {
public:
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  /// Position of a product in the scheduling order; the smallest is first.
  struct rank {
    double level = 0;
    /// Value of the start counter when the product last started a task.
    uint64_t served = 0;
    uint32_t product = 0;

    auto operator<=>(const rank&) const = default;
  };

  struct account {
    /// Resources of the product's tasks that are running, assigned or picked.
    resources held;
    /// The part of *held* that is not leased yet.
    resources picked;
    /// See `rank::served`.
    uint64_t served = 0;
    /// When the product's last task ended, if that task was short.
    std::optional<ms> short_task_ended_at;
    /// The product is in `advanced_`.
    bool has_advanced = false;
  };

  // -- modifiers --------------------------------------------------------------

  void set_limits(limits_by_product xs);

  /// Sets the total resources of all workers.
  void set_capacity(const resources& x);

  /// Charges the resources of a picked task to its product.
  void pick(uint32_t product, const resources& size);

  /// Ends a pick. The resources stay charged if the task was leased to a
  /// worker.
  void settle(uint32_t product, const resources& size,
              const worker_key* leased_to);

  /// Replaces the allocations on a worker with those that it has reported.
  /// @returns A product whose allocation there has grown by more than this
  ///          shard's picks; 0 if there is none.
  uint32_t report(const worker_key& worker, holdings now);

  /// Records that a queue of *product* with tasks of *size* has begun or ceased
  /// to wait.
  void count_waiting(uint32_t product, const resources& size, bool waits);

  /// Puts a product behind the others of its level.
  void count_served(uint32_t product);

  /// Records that a task of *product* ended, and whether it was a short one.
  void count_end(uint32_t product, bool was_short, ms now);

  /// Returns the products whose ranks may have improved since the last call.
  std::vector<uint32_t> take_advanced();

  // -- properties -------------------------------------------------------------

  const account& of(uint32_t product) const;

  const proto::ProductLimits& limits_of(uint32_t product) const;

  bool is_capped(uint32_t product) const;

  /// Returns whether a task of *size* would keep the product within its caps.
  bool allows(uint32_t product, const resources& size) const;

  /// Returns the level that a product would have with *held*.
  /// @param counted Only the resources that are above zero here count.
  double level_with(uint32_t product, const resources& held,
                    const resources& counted) const;

  /// Returns the part of *size* that counts towards levels.
  resources contended_in(const resources& size) const;

  /// Returns the rank of a product for a task of *size*.
  rank rank_of(uint32_t product, const resources& size = 1) const;

  const resources& capacity() const {
    return capacity_;
  }

private:
  void advance(uint32_t product, account& x);

  std::unordered_map<uint32_t, account> accounts_;

  std::map<worker_key, holdings> workers_;

  /// The number of queues of each product that wait for memory, and for GPUs.
  std::map<uint32_t, size_t> awaiting_ram_;
  std::map<uint32_t, size_t> awaiting_gpus_;

  limits_by_product limits_;

  resources capacity_;

  uint64_t starts_ = 0;

  /// The products that `take_advanced` will return.
  std::vector<uint32_t> advanced_;
};

} // namespace coppice
