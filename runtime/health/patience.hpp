// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/expiry_brake.hpp"
#include "runtime/health/node_entry.hpp"

#include <chrono>
#include <cstdint>
#include <string>

// Decides how long a leader waits for a silent node before it gives up a
// command that runs there. The wait grows with the work at risk: ten seconds of
// silence justify repeating a second of work, but not three days.

namespace coppice {

struct patience_limits {
  /// The option `lease.duration`: the shortest wait.
  std::chrono::milliseconds least{10'000};
  /// The option `lease.patience`: the longest wait, unless it is below *least*.
  std::chrono::milliseconds most{1'800'000};
  /// The option `keepalive.limit`. If a node is silent for longer and is not
  /// marked down, `expiry_brake` is delaying that.
  std::chrono::milliseconds down_after{3'000};
  /// The longest time by which `expiry_brake` delays marking a node down.
  std::chrono::milliseconds brake = brake_limits{}.hold;
};

/// What the list of nodes says about a silent node.
enum class silent_node_status : uint8_t {
  /// The node may be partitioned or frozen.
  away,
  /// The node's process has ended. Its commands may still run, and its next
  /// incarnation may adopt them.
  crashed,
  /// The node has shut down, or a user has forgotten or drained it.
  written_off,
};

/// How long a node counts as silent, and its status meanwhile.
struct silence {
  std::chrono::milliseconds length{0};
  silent_node_status node = silent_node_status::away;

  bool operator==(const silence&) const = default;
};

/// What a leader has observed about a silent node that holds an attempt.
struct observed_silence {
  /// Incarnation of the node that holds the attempt.
  uint64_t incarnation = 0;
  /// Time since the node's last report, or since this leader took over.
  std::chrono::milliseconds unheard{0};
  /// Whether the node has not reported since this leader took over.
  bool is_inherited = false;
  /// The current time, as Unix time and as state time of the cluster group.
  int64_t wall_ms = 0;
  int64_t cluster_ms = 0;
  /// The command does not outlive the process of its node.
  bool ends_with_node = false;
  /// Whether the list of nodes has reached this leader.
  bool has_list = true;
};

/// Computes the silence that counts against a node, from the leader's
/// observations and the node's row in the node list.
/// @param listed The node's row; null if it is not in the list.
silence effective_silence(const observed_silence& x, const node_entry* listed,
                          const patience_limits& limits);

/// Returns the length of silence after which a command is given up.
/// @param work_at_risk The work that would be lost.
/// @param gains Whether the command could restart at once: a try is left, and
///              another worker has capacity.
std::chrono::milliseconds patience_for(std::chrono::milliseconds work_at_risk,
                                       silent_node_status node, bool gains,
                                       const patience_limits& limits);

/// Explains to users how long a command will be waited for.
/// @param with_room Remaining wait if another worker has capacity.
/// @param at_most Remaining wait otherwise.
std::string explain_patience(const std::string& node,
                             std::chrono::milliseconds silent,
                             std::chrono::milliseconds with_room,
                             std::chrono::milliseconds at_most);

} // namespace coppice
