// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// Nodes learn of events as they come. If their trigger has to wait, the cluster
// keeps the event as well, and repeats it when the wait is over: a node may be
// away for long, or lose its data. Keys of runs make the repetition harmless.

namespace coppice {

/// Begins the name of a repeated event; the name of its trigger follows.
inline constexpr std::string_view again_prefix = "again:";

/// Returns the event that repeats *x* for the nodes of one trigger.
proto::NoteCommand repeat_event(const std::string& trigger,
                                const proto::Event& x);

/// Returns the number under which an event first came, as text.
std::string first_number(const proto::Event& x);

/// Returns whether a service is ready on a healthy node.
bool has_owner(const table_view& view, const std::string& service);

/// Returns the number of the event in the key of a run; 0 if it has none.
uint64_t event_of_firing(std::string_view key);

/// Returns the last event that a node with a full history has started a trigger
/// for. It has dealt with all earlier ones, although their rows are gone.
/// @param except A node that does not count.
uint64_t last_passed_event(const table_view& view, const std::string& trigger,
                           const std::string& except);

} // namespace coppice
