// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// User-defined flows, triggers and calendars, in the cluster group.

namespace coppice {

/// First byte of a key in the table `definition`.
enum class definition_kind : uint8_t { flow = 1, trigger = 2, calendar = 3 };

/// Returns PRODUCT/NAME, or just the name of a global calendar.
inline std::string full_name(const proto::Calendar& x) {
  return x.product().empty() ? x.name() : x.product() + '/' + x.name();
}

/// @param name PRODUCT/NAME, or just the name of a global calendar.
std::optional<proto::DefinitionRow> get_definition(const table_view& view,
                                                   definition_kind what,
                                                   std::string_view name);

/// Calls *fun* for the definitions of a kind after *after*, ordered by name,
/// until it returns false.
void for_each_definition(
  const table_view& view, definition_kind what, std::string_view after,
  const std::function<bool(const proto::DefinitionRow&)>& fun);

void put_definition(table_view& view, const proto::DefinitionRow& x);

bool has_definition(const table_view& view, definition_kind what,
                    std::string_view name);

void erase_definition(table_view& view, definition_kind what,
                      std::string_view name);

// -- triggers -----------------------------------------------------------------

/// Returns the row that defines the trigger of this name: its own, or that of a
/// flow.
std::optional<proto::DefinitionRow> get_trigger(const table_view& view,
                                                std::string_view name);

/// Returns the date up to which everything due has started, Unix time in
/// milliseconds; 0 if nothing ever has.
int64_t get_handled(const table_view& view);

void put_handled(table_view& view, int64_t date_ms);

// -- counters -----------------------------------------------------------------

/// Counters of the cluster group.
enum class definition_count : uint8_t {
  /// Number of changes to definitions.
  version,
  /// Number of the event up to which everything has started.
  handled_event,
  /// In a node's own cluster: last event received from the real one.
  followed_event,
  /// Number of events that are kept; from format 9 on.
  events,
  /// Approximate size of all backlogs.
  backlog_bytes,
  /// Number of actions that are kept; from format 29 on.
  actions,
};

uint64_t get_count(const table_view& view, definition_count what);

void put_count(table_view& view, definition_count what, uint64_t x);

/// Writes a counter unless that would lower it.
void raise_count(table_view& view, definition_count what, uint64_t to);

/// Returns the key of a row in the table `definition`.
std::string definition_key(const proto::DefinitionRow& x);

/// Calls *fun* for all rows after *key* until it returns false.
void for_each_definition_behind(
  const table_view& view, std::string_view key,
  const std::function<bool(const proto::DefinitionRow&)>& fun);

// -- triggers that nodes start by themselves ----------------------------------

/// Rows kept for each trigger and node.
inline constexpr size_t max_firings = 100;

/// Returns what nodes report about a trigger; about all if it is empty.
std::vector<proto::NodeFiring> get_firings(const table_view& view,
                                           std::string_view trigger);

/// Returns what each node reports about one firing of a trigger.
std::vector<proto::NodeFiring> get_firings(const table_view& view,
                                           std::string_view trigger,
                                           std::string_view key);

/// Returns whether the names in a row are short enough for its key.
bool fits_table(const proto::NodeFiring& x);

/// Writes a row. Only the last 100 of each trigger and node are kept.
void put_firing(table_view& view, const proto::NodeFiring& x);

void erase_firing(table_view& view, const proto::NodeFiring& x);

} // namespace coppice
