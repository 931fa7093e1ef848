// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/sharing.pb.h"

#include <chrono>
#include <cstdint>
#include <vector>

namespace coppice {

/// Decides when a leader sends its demand to the other shards: after a change,
/// and with at most one message in flight to each of them.
class demand_outbox {
public:
  using ms = std::chrono::milliseconds;

  /// A demand is repeated this often, and expires after three such intervals.
  /// That removes the demand of a leader that nobody replaces.
  static constexpr ms repeat_interval{60'000};

  /// Delay after a message that was not delivered.
  static constexpr ms retry_delay{1'000};

  /// @param own The number of this shard.
  void set_shards(uint32_t count, uint32_t own);

  /// Replaces the demand of this shard.
  void update(proto::Demand x, ms now);

  /// Records that a shard has a new leader, which knows no demands.
  void on_new_leader(uint32_t shard);

  /// Returns the messages to send. Each must be followed by `on_answer`.
  std::vector<proto::Demand> take_due(ms now);

  void on_answer(uint32_t shard, bool is_delivered, ms now);

  /// Returns whether `update` or `take_due` may have something to do, even if
  /// no task waits.
  bool has_work() const;

private:
  struct receiver {
    /// The version that was sent last; 0 if it may not have arrived.
    uint64_t version = 0;
    /// It has been asked for its own demand.
    bool is_introduced = false;
    bool is_in_flight = false;
    ms not_before{0};
  };

  bool is_empty() const {
    return demand_.items().empty() && demand_.clearings().empty();
  }

  std::vector<receiver> receivers_;
  uint32_t own_ = 0;
  proto::Demand demand_;
  uint64_t version_ = 1;
  ms changed_at_{0};
};

} // namespace coppice
