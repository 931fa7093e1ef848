// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/share/holdings.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/task/worker_key.hpp"

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Knows what each product holds in the whole cluster, and so whose turn it is.
///
/// The *level* of a product is the largest part that it holds of any resource,
/// divided by its share (A. Ghodsi et al., Dominant Resource Fairness, 2011).
/// Holdings come from the workers, together with their free room. So they cover
/// all shards, and room is never free while it still counts as held.
class share_book {
public:
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  /// Place of a product in the line for room; less is first.
  struct rank {
    double level = 0;
    /// When it last started a task, counted in starts.
    uint64_t served = 0;
    uint32_t product = 0;

    auto operator<=>(const rank&) const = default;
  };

  struct account {
    /// On workers, on the way to them, or picked.
    resources held;
    /// The part of *held* that is not leased yet.
    resources picked;
    uint64_t served = 0;
    /// When its last task ended, if that was short.
    std::optional<ms> quick_at;
    bool has_advanced = false;
  };

  // -- modifiers --------------------------------------------------------------

  void set_limits(limits_by_product xs);

  /// Sets what all workers have together.
  void set_capacity(const resources& x);

  /// Counts room that was picked for a task.
  void pick(uint32_t product, const resources& size);

  /// Ends a pick. The room stays held if it went to a worker.
  void settle(uint32_t product, const resources& size,
              const worker_key* leased_to);

  /// Replaces what a worker holds.
  /// @returns A product that has got more there than by picks; else 0.
  uint32_t report(const worker_key& worker, holdings now);

  /// Puts a product behind the others of its level.
  void count_served(uint32_t product);

  void count_end(uint32_t product, bool was_short, ms now);

  /// Returns the products whose ranks may be less than at the last call.
  std::vector<uint32_t> take_advanced();

  // -- properties -------------------------------------------------------------

  const account& of(uint32_t product) const;

  const proto::ProductLimits& limits_of(uint32_t product) const;

  bool is_capped(uint32_t product) const;

  /// Returns whether its caps leave room for *size* beside what it holds.
  bool allows(uint32_t product, const resources& size) const;

  /// Returns the level that a product would have with *held*.
  double level_with(uint32_t product, const resources& held) const;

  rank rank_of(uint32_t product) const;

  const resources& capacity() const {
    return capacity_;
  }

private:
  void advance(uint32_t product, account& x);

  std::unordered_map<uint32_t, account> accounts_;

  std::map<worker_key, holdings> workers_;

  limits_by_product limits_;

  resources capacity_;

  uint64_t starts_ = 0;

  std::vector<uint32_t> advanced_;
};

} // namespace coppice
