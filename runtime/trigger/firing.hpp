// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/error.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/text/date_time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// What a trigger starts when it is due: a run of a flow, whose idempotency key
// names the trigger and the time. So each firing starts once, whoever tries,
// and however often.

namespace coppice {

/// Returns the key of a firing at a given time. It has the local time, so that
/// managers agree on it even if their time zone data differ.
/// @param seconds Unix time in seconds.
std::string firing_key(const std::string& trigger, int64_t seconds,
                       const time_zone& zone);

/// Returns the key of the *n*th repetition of the firing with the key *first*.
std::string repeated_firing_key(const std::string& first, uint32_t n);

/// Returns the prefix of the keys of all firings on the day of *seconds*.
std::string firing_keys_of_day(const std::string& trigger, int64_t seconds,
                               const time_zone& zone);

/// Returns whether *key* names *trigger*.
bool is_key_of_trigger(std::string_view key, const std::string& trigger);

/// Returns the key of a firing for an event.
/// @param seconds When it happened, Unix time in seconds.
/// @param event What tells it from other events, without slashes.
std::string event_key(const std::string& trigger, int64_t seconds,
                      const std::string& event);

/// Returns a lower bound for the keys of firings after *seconds*: up to a day
/// early, since keys have local times.
std::string firing_keys_from(const std::string& trigger, int64_t seconds);

/// Returns the prefix of the keys of runs that users started by a trigger. They
/// sort behind the others.
std::string fired_by_hand(const std::string& trigger);

/// Returns the day of a firing, such as "2026-12-24"; empty if a user started
/// it.
std::string_view day_of_firing(std::string_view key);

/// Returns the time of a firing, unless a user started it.
std::optional<int64_t> time_of_firing(const std::string& key);

/// Returns the time of a firing by a schedule, as the clock of its zone showed
/// it. It has an offset only if the clock showed it for the second time.
std::optional<date_time> local_time_of_firing(std::string_view key);

/// Returns the trigger in a row; that of a flow starts the flow.
/// @pre The row has one.
proto::Trigger trigger_in(const proto::DefinitionRow& x);

/// Returns the flow that a trigger starts; null if there is none. A task
/// becomes a flow with a single job.
/// @param made Storage for that flow.
const proto::Flow* flow_of(const proto::Trigger& x, const flow_finder& find,
                           proto::Flow& made);

/// Returns whether *x* is what `flow_of` makes of a task.
bool is_flow_of_task(const proto::Flow& x);

/// Creates the run that a trigger starts.
/// @param event Data of the event that it starts for.
/// @returns `invalid_argument`, or `not_found` if there is no such flow.
result<proto::TaskSpec> make_firing(const proto::Trigger& x, int64_t seconds,
                                    const flow_finder& find,
                                    const std::string& event = {});

/// Returns how long after its due time a trigger starts, in seconds.
int64_t delay_of(const proto::Trigger& x);

/// Checks everything in a trigger except its schedule.
/// @returns `invalid_argument`; the text begins with the key that is wrong.
result<> check_trigger(const proto::Trigger& x, const flow_finder& find);

/// Does for a trigger what `check_new_values` does for a flow.
result<> check_trigger_dates(const proto::Trigger& x);

/// Checks that each placeholder in `with` has a value.
result<> check_trigger_values(const proto::Trigger& x);

} // namespace coppice
