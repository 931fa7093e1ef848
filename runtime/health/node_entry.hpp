// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"
#include "runtime/health/list_version.hpp"
#include "runtime/lease/worker_key.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// State of a node in the list.
enum class node_state : uint8_t {
  /// It has registered, and nothing suggests that it ended.
  healthy = 1,
  /// It ended, or seems to have ended, without saying so.
  down = 2,
  /// It was stopped in good order, and said so.
  left = 3,
  /// It was removed from the list. Only sent, never stored.
  forgotten = 4,
};

/// Why a node is down.
enum class down_cause : uint8_t {
  none = 0,
  /// It was silent for the keep-alive limit. That proves nothing: it may be
  /// frozen or cut off, and its leases live until they expire.
  silent = 1,
  /// Its connection broke and a new one was refused: the process is gone.
  refused = 2,
};

/// Returns the name of *x*, or "unknown" for a number from a newer peer.
/// @relates node_state
const char* to_string(node_state x) noexcept;

/// Returns a human-readable clause for *x*.
/// @relates down_cause
const char* describe(down_cause x) noexcept;

/// A user drains the node: it gets no tasks until it is released, even across
/// restarts. `since_ms` is Unix time, in milliseconds.
struct node_hold {
  int64_t since_ms = 0;
  /// State time at which remaining attempts are stopped; 0 means never.
  int64_t deadline_ms = 0;

  bool operator==(const node_hold&) const = default;
};

/// The node is being regenerated, and gets no work until that is done.
struct node_regeneration {
  uint64_t number = 0;
  proto::RegenerationPhase phase = proto::NO_PHASE;
  /// State time at which it began, in milliseconds.
  int64_t since_ms = 0;
  /// State time at which remaining tasks are stopped; 0 means never.
  int64_t drain_deadline_ms = 0;
  /// Start of the node that is regenerated; a later one is its successor.
  uint64_t incarnation = 0;

  bool operator==(const node_regeneration&) const = default;
};

/// Entry of one node: a durable row, an event, and an item of an answer.
struct node_entry {
  /// Last start of the node that registered.
  worker_key start;
  node_state state = node_state::healthy;
  /// Set only if the node is down.
  down_cause cause = down_cause::none;
  /// Card that the node sends when it registers: address, roles, labels. The
  /// list does not look into it.
  std::string card;
  /// Version of its last change.
  list_version changed;
  /// Time of that change for users, as Unix time in milliseconds.
  int64_t changed_ms = 0;
  /// Set while a user drains the node.
  std::optional<node_hold> hold{};
  /// Set while the node is being regenerated.
  std::optional<node_regeneration> regeneration{};

  bool operator==(const node_entry&) const = default;
};

/// All changes of the list between two versions: an event, or the answer to a
/// query. Has only the last change of each node.
struct node_changes {
  std::string cluster;
  /// Whether this is the whole list at *version*: other nodes do not exist.
  bool whole = false;
  /// Version that the changes follow; unset for the whole list.
  list_version since;
  list_version version;
  /// Changed entries, ordered by version.
  std::vector<node_entry> entries;

  bool operator==(const node_changes&) const = default;
};

/// Returns whether *x* can come from a node list: peers may send anything.
/// @relates node_changes
bool is_sound(const node_changes& x);

} // namespace coppice
