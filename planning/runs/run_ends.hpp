// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/event/event_data.hpp"

#include <string>

// How the end of a run reaches the triggers that wait for it.

namespace coppice {

/// Replaces the result of a successful run with an error that has the code
/// "result_lost" and explains why the result is missing.
void mark_result_lost(proto::RunEnd& x, const std::string& why);

/// Returns the data of the event `ended:OF` or `failed:OF`, within
/// `max_event_data`.
std::string data_of_end(const proto::RunEnd& x, const std::string& of,
                        std::string_view prefix = ended_prefix);

/// Returns what a node records of a run that it started itself: its result or
/// cause, in at most 1,000 bytes.
std::string note_of_end(const proto::RunEnd& x);

/// Restores the result of a run that succeeded from `note_of_end`.
void set_result_from_note(proto::RunEnd& x, const std::string& note);

} // namespace coppice
