// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/health/node_entry.hpp"

#include <optional>
#include <string>

// Which changes of a node's row are allowed: a later start wins, and the end of
// a start is final, unless it was only believed to be down. The state machine
// and INFORMATION_CENTRE share these rules.

namespace coppice {

/// What to do about a node that registers or sends a keep-alive.
enum class admission : uint8_t {
  /// It is new, or was believed to be down: its row must be written.
  fresh,
  /// It is registered and healthy.
  known,
  /// This start has left, or a later one has registered: it must end.
  over,
};

/// Decides whether to admit a start of a node.
/// @param row Current row of the node, or null.
admission admit(const node_entry* row, const worker_key& start);

/// Returns the new row of a start that registers, without its version, or
/// `nullopt` if there is nothing to write. `admit` says why.
std::optional<node_entry> registered(const node_entry* row,
                                     const worker_key& start,
                                     const std::string& card);

/// Returns the new row of a start that leaves, without its version, or
/// `nullopt` if there is nothing to write.
std::optional<node_entry> left(const node_entry* row, const worker_key& start);

/// Returns the new row of a start that is declared down, without its version,
/// or `nullopt` if there is nothing to write. Proof may replace silence as the
/// cause, but not the other way round.
/// @pre *cause* is not `none`.
std::optional<node_entry> down(const node_entry* row, const worker_key& start,
                               down_cause cause);

/// Returns the new row of a node that is forgotten, without its version, or
/// `nullopt` if it is healthy or unknown.
std::optional<node_entry> forgotten(const node_entry* row);

/// Returns the new row of a node that is drained, or gets another deadline,
/// without its version, or `nullopt` if there is nothing to write.
std::optional<node_entry> drained(const node_entry* row, const node_hold& hold);

/// Returns the new row of a node that is released, without its version, or
/// `nullopt` if there is nothing to write.
std::optional<node_entry> released(const node_entry* row);

/// Returns the new row of a node that enters a phase of its regeneration, or,
/// with `nullopt`, leaves the last one; without its version.
node_entry regenerating(const node_entry& row,
                        const std::optional<node_regeneration>& x);

/// Returns the hold that keeps tasks away from a node: a user drains it, or it
/// is being regenerated.
std::optional<node_hold> task_hold(const node_entry& row);

/// Returns whether a node must get no services: a user drains it, or it is
/// being regenerated and has not restarted yet.
bool keeps_services_away(const node_entry& row);

/// Returns whether all services must leave a node, even if no other node can
/// take them: its process is about to end.
bool sends_services_away(const node_entry& row);

/// Returns whether a node's process is ending as planned, or has ended so.
bool is_restarting(const node_entry& row);

/// Returns what a node must do with its attempts.
/// @param now_ms State time.
proto::DrainOrder drain_order(const std::optional<node_hold>& hold,
                              int64_t now_ms);

/// Returns whether *row* proves that its start has ended: the process is gone,
/// as far as a refused connection can tell. That is enough for leases whose
/// attempts are fenced, not for exclusive ones, nor for commands that outlive
/// the process. It proves nothing about earlier starts: this one says hello,
/// and may report how their attempts ended.
bool proves_end(const node_entry& row);

} // namespace coppice
