// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// Nodes receive events as they happen. If a trigger of nodes has to wait, the
// cluster also keeps the event and repeats it when the wait is over, because a
// node may be down for long or lose its data. The idempotency keys of runs make
// the repetition harmless.

namespace coppice {

/// Prefix of the name of a repeated event; the name of its trigger follows.
inline constexpr std::string_view repeated_event_prefix = "again:";

/// Returns the event that repeats *x* for the nodes of one trigger.
proto::NoteCommand repeat_event(const std::string& trigger,
                                const proto::Event& x);

/// Returns the number of an event as text; for a repeated event, the number of
/// the original.
std::string first_number(const proto::Event& x);

/// Returns whether a service is ready on a healthy node.
bool has_owner(const table_view& view, const std::string& service);

/// Returns the number of the event in the key of a run; 0 if it has none.
uint64_t event_of_firing(std::string_view key);

/// Returns the number of the last event for which a trigger was started by a
/// node whose firing history is full. That node has handled all earlier events,
/// although their rows have been erased.
/// @param except A node that does not count.
uint64_t last_passed_event(const table_view& view, const std::string& trigger,
                           const std::string& except);

} // namespace coppice
