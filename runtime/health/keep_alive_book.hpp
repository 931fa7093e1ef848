// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/expiry_brake.hpp"
#include "runtime/health/health_limits.hpp"
#include "runtime/health/observer_clock.hpp"
#include "runtime/health/suspicion.hpp"
#include "runtime/lease/worker_key.hpp"

#include <chrono>
#include <cstddef>
#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Tracks how long nodes have been silent.
///
/// Pure, and all in memory: a new observer starts with an empty book, and all
/// silence counts from then on.
///
/// All nodes have the same limit, so lists ordered by the last keep-alive serve
/// as deadline queues: a keep-alive and a verdict take constant time, and a
/// tick only looks at nodes that move from one list to the next.
class keep_alive_book {
public:
  // -- member types -----------------------------------------------------------

  using time_point = observer_clock::time_point;

  /// What is known about the silence of a node.
  struct silence {
    /// Time since its last keep-alive, or since silence counts.
    std::chrono::nanoseconds length{0};
    /// Level of its `suspicion`.
    double level = 0;
    /// Whether it has been silent for long enough to count for the brake, or
    /// has lost its connection.
    bool suspected = false;
    /// Whether its connection was lost and it has not been heard since.
    bool cut = false;
    /// Whether it would be down if the brake were not engaged.
    bool held = false;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// Starts observing at *now*.
  keep_alive_book(const health_limits& limits, const brake_limits& brake,
                  time_point now);

  keep_alive_book(const keep_alive_book&) = delete;

  keep_alive_book& operator=(const keep_alive_book&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Starts watching *start* and forgets what was known about the node.
  void watch(const worker_key& start, time_point now);

  /// Stops watching *node*.
  void forget(const std::string& node);

  /// Records a keep-alive.
  /// @returns False if this start of the node is not watched.
  bool heard(const worker_key& start, time_point now);

  /// Records that the connection to *start* was lost, which does not end it.
  /// @returns False if it is not watched.
  bool link_lost(const worker_key& start);

  /// Looks for nodes that have been silent for too long. A tick that comes late
  /// judges nobody: messages that are already waiting must be handled first.
  /// @returns The nodes that should be declared down. They stay watched until
  ///          `forget`, and are returned again after each further limit.
  std::vector<worker_key> tick(time_point now);

  // -- properties -------------------------------------------------------------

  /// Returns how silent *node* is, or `nullopt` if it is not watched.
  std::optional<silence> find(const std::string& node, time_point now) const;

  /// Returns the nodes that have been silent for long enough to count for the
  /// brake, the longest silence first.
  std::vector<worker_key> suspects() const;

  const expiry_brake& brake() const {
    return brake_;
  }

  const observer_clock& clock() const {
    return clock_;
  }

  size_t size() const {
    return nodes_.size();
  }

private:
  // -- member types -----------------------------------------------------------

  using awake_time = observer_clock::awake_time;

  enum class stage : uint8_t { fresh, late, told };

  struct entry {
    worker_key start;
    awake_time heard;
    /// When `tick` last returned it.
    awake_time told{0};
    suspicion regularity;
    stage at = stage::fresh;
    bool cut = false;
  };

  using entries = std::list<entry>;

  // -- member functions -------------------------------------------------------

  entries& list_of(stage x);

  /// Returns the entry of *start*, or null if that start is not watched.
  entry* find_start(const worker_key& start);

  awake_time silence_of(const entry& x, awake_time now) const;

  void count_anew();

  void move_late(awake_time now);

  /// Moves the first entry of *from* to the end of `told_`.
  void move_told(entries& from, awake_time now);

  // -- member variables -------------------------------------------------------

  health_limits limits_;

  observer_clock clock_;

  expiry_brake brake_;

  /// Nodes that were heard recently, ordered by their last keep-alive.
  entries fresh_;

  /// Suspected nodes, in the same order.
  entries late_;

  /// Nodes that `tick` returned and nobody has forgotten yet, in that order.
  entries told_;

  std::unordered_map<std::string, entries::iterator> nodes_;
};

} // namespace coppice
