// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <optional>
#include <string>

// Words the state of a task, for the command line and the dashboard alike.
// Times are Unix times in milliseconds.

namespace coppice {

/// Returns what keeps a task from simply waiting or running: "being cancelled",
/// "node silent", "paused" or "cannot start". Empty if nothing does.
std::string hindrance_of(const proto::Task& x);

/// Returns the state of a task in lists: its hindrance, if it has one.
std::string shown_state(const proto::Task& x);

/// Returns the state of a rank; "stopped" if its gang has ended it.
std::string shown_state(const proto::Gang::Rank& x);

/// Returns why a task has failed, waits or did not run; empty if its progress
/// says all.
std::string reason_note(const proto::Task& x, int64_t now_ms);

/// Returns the result of a task, or why it has none.
std::string result_note(const proto::Task& x);

/// Returns how long the latest attempt of a task has run; nothing if the task
/// waits or has never run.
std::optional<int64_t> running_time(const proto::Task& x, int64_t now_ms);

/// Returns how long an attempt has run.
int64_t running_time(const proto::Attempt& x, int64_t now_ms);

/// Renders `running_time`; empty if there is none.
std::string render_took(const proto::Task& x, int64_t now_ms);

proto::Shown::Tone tone_of(proto::TaskState x);

/// Sets `shown` in a task and in its ranks.
void add_shown(proto::Task& x, int64_t now_ms);

} // namespace coppice
