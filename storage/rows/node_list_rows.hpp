// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/node_list.pb.h"
#include "runtime/health/node_entry.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The list of nodes and the events, in the tables of the cluster group. Only
// the state machine changes them.

namespace coppice {

/// Latest versions and numbers of the list.
struct node_list_head {
  /// Version of the last change.
  list_version version;
  /// Version of the last row that was forgotten; zeros if there was none.
  list_version forgotten;
  /// Number of the last event; 0 if there was none.
  uint64_t last_event = 0;
};

/// Returns zeros if the list has never changed.
node_list_head get_node_list_head(const table_view& view);

void put_node_list_head(table_view& view, const node_list_head& x);

std::optional<node_entry> get_list_row(const table_view& view,
                                       std::string_view node);

/// Returns the whole list, ordered by name.
std::vector<node_entry> get_list_rows(const table_view& view);

void put_list_row(table_view& view, const node_entry& x);

void erase_list_row(table_view& view, std::string_view node);

/// Stores an event. Actions have their own table, and share the numbers.
void put_event(table_view& view, const proto::Event& x);

void erase_event(table_view& view, uint64_t number);

void erase_action(table_view& view, uint64_t number);

/// Returns the last events after number *after*, at most *limit*, in order.
std::vector<proto::Event> get_events(const table_view& view, uint64_t after,
                                     uint32_t limit);

/// The last *limit* events between two numbers.
struct event_range {
  uint64_t after = 0;
  /// 0 means no upper bound.
  uint64_t before = 0;
  uint32_t limit = 0;
  bool with_actions = true;
};

/// Returns the wanted events of a range, in order.
std::vector<proto::Event>
find_events(const table_view& view, const event_range& range,
            const std::function<bool(const proto::Event&)>& is_wanted);

/// Like `for_each_event`, for the actions that it leaves out.
void for_each_action(const table_view& view, uint64_t after,
                     const std::function<bool(const proto::Event&)>& fun);

/// Calls *fun* for the events after number *after*, in order, until it returns
/// false.
void for_each_event(const table_view& view, uint64_t after,
                    const std::function<bool(const proto::Event&)>& fun);

/// Returns the managers present at the last check, each as NAME:INCARNATION.
std::vector<std::string> get_present_managers(const table_view& view);

void put_present_managers(table_view& view, const std::vector<std::string>& xs);

} // namespace coppice
