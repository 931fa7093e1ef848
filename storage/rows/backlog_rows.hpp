// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

// The backlog of a trigger lists each event for which it has yet to start a
// run. So a waiting trigger delays no other, and loses no event. All backlogs
// share one copy of an event.

namespace coppice {

/// A backup copies the shards first, so it may miss a run that the cluster
/// group has recorded as started. A restore therefore repeats the starts of
/// this period.
inline constexpr int64_t longest_backup_ms = 3'600'000;

/// Applies a change. Repeating it has no effect.
/// @param now_ms State time.
void change_backlog(table_view& view, const proto::BacklogChange& x,
                    int64_t now_ms);

/// Drops all events from the backlog of a trigger.
void clear_backlog(table_view& view, const std::string& trigger);

/// Forgets up to *max_events* events that left their backlogs too long ago to
/// matter for a restore.
void expire_started(table_view& view, int64_t now_ms, size_t max_events);

/// After a restore, puts the events whose runs started recently back into their
/// backlogs.
void rewind_backlogs(table_view& view, int64_t now_ms);

uint64_t get_backlog_size(const table_view& view, const std::string& trigger);

/// Returns the triggers that have a backlog.
std::vector<std::string> get_backlogged(const table_view& view);

/// Calls *fun* for the events in a backlog, in order, until it returns false.
void for_each_in_backlog(const table_view& view, const std::string& trigger,
                         const std::function<bool(const proto::Event&)>& fun);

/// Returns whether an event with one of these names has a number above *after*.
bool has_event_after(const table_view& view, uint64_t after,
                     const std::set<std::string>& names);

} // namespace coppice
