// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/schedule.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

// The events "failed:*", "failed:PRODUCT/*" and "failed:PRODUCT/NAME".

namespace coppice {

inline constexpr std::string_view failed_prefix = "failed:";

/// Prefixes of the events that tasks with `notify` emit; the product follows.
inline constexpr std::string_view task_ended_prefix = "task-ended:";
inline constexpr std::string_view task_failed_prefix = "task-failed:";

bool is_task_event(std::string_view name);

/// @pre `is_task_event(name)`
result<> check_task_event(const std::string& name);

/// Checks an event name that begins with `failed_prefix`.
result<> check_failed_event(const std::string& name);

/// Returns the events that a failed run of the flow or trigger *of* emits, the
/// most general first.
std::vector<std::string> failed_events(const std::string& of);

/// Returns whether *rules* also wait for a more general event that is emitted
/// together with *event*, so that one failure would start two runs.
bool has_wider_event(const proto::Schedule& rules, const std::string& event);

/// Returns whether a trigger waits for failures.
bool is_alert(const proto::Schedule& rules);

/// Returns whether an event reports a failure, or the end of a run that a
/// failure had triggered.
bool is_about_failure(const std::string& event_data);

} // namespace coppice
