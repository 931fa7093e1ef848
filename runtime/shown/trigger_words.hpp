// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <string>

// Words the state of triggers and of their firings, for the command line and
// the dashboard alike. Times are Unix times in milliseconds.

namespace coppice {

/// Renders when a trigger fires: "0 2 * * *, on paid  Europe/Berlin".
std::string schedule_text(const proto::Schedule& x);

/// Renders the time until *due_ms*: "in 3m 10s".
std::string due_text(int64_t due_ms, int64_t now_ms);

/// The state is when the trigger fires next, or why it does not.
proto::Shown show_trigger(const proto::TriggersReply::Item& x, int64_t now_ms);

proto::Shown show_last_run(const proto::LastRun& x);

proto::Shown show_firing(const proto::FiringsReply::Item& x, int64_t now_ms);

} // namespace coppice
