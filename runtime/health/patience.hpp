// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/expiry_brake.hpp"
#include "runtime/health/node_entry.hpp"

#include <chrono>
#include <cstdint>
#include <string>

// How long a leader waits for the command of a silent node. Ten seconds of
// silence are a reason to repeat a second of work, but not three days.

namespace coppice {

struct patience_limits {
  /// The option `lease.duration`: the shortest wait.
  std::chrono::milliseconds least{10'000};
  /// The option `lease.patience`: the longest, unless it is below *least*.
  std::chrono::milliseconds most{1'800'000};
  /// The option `keepalive.limit`. A silent node that is not down after it is
  /// held up by the brake.
  std::chrono::milliseconds down_after{3'000};
  /// The longest time for which the brake holds.
  std::chrono::milliseconds brake = brake_limits{}.hold;
};

/// What the list of nodes says about a silent node.
enum class node_prospect : uint8_t {
  /// It may be cut off or frozen.
  away,
  /// Its process is gone. Its commands may live, and a new one may adopt them.
  crashed,
  /// It has stopped, or a user has forgotten it or wants it empty.
  written_off,
};

/// A silence, as it counts.
struct silence {
  std::chrono::milliseconds length{0};
  node_prospect node = node_prospect::away;

  bool operator==(const silence&) const = default;
};

/// What a leader has seen of a silence.
struct seen_silence {
  /// Start of the node that holds the attempt.
  uint64_t incarnation = 0;
  /// Time since its last report, or since this leader took over.
  std::chrono::milliseconds unheard{0};
  /// Whether this leader has never heard of it.
  bool is_inherited = false;
  /// The present, as Unix time and as state time of the cluster group.
  int64_t wall_ms = 0;
  int64_t cluster_ms = 0;
  /// The command does not outlive the process of its node.
  bool ends_with_node = false;
  /// Whether the list of nodes has reached this leader.
  bool has_list = true;
};

/// Combines what a leader has seen with the node's row in the list.
/// @param listed Null if there is none.
silence weigh_silence(const seen_silence& x, const node_entry* listed,
                      const patience_limits& limits);

/// Returns the length of silence after which a command is given up.
/// @param at_stake The work that would be lost.
/// @param gains Whether it would start again at once: a try is left, and
///              another worker has room.
std::chrono::milliseconds patience_for(std::chrono::milliseconds at_stake,
                                       node_prospect node, bool gains,
                                       const patience_limits& limits);

/// Explains to users how long a command will be waited for.
/// @param with_room Rest of the wait if another worker has room.
/// @param at_most Rest of the wait otherwise.
std::string explain_patience(const std::string& node,
                             std::chrono::milliseconds silent,
                             std::chrono::milliseconds with_room,
                             std::chrono::milliseconds at_most);

} // namespace coppice
