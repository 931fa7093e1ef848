// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

// How a command is told to stop.

namespace coppice {

/// Returns the name of a signal as a spec has it: "INT" for "SIGINT" or "int".
/// @returns `invalid_argument` unless it is one of the allowed stop signals.
result<std::string> parse_stop_signal(std::string_view text);

/// Returns the local number of the stop signal *name*; SIGTERM if it is
/// unknown.
int stop_signal_number(std::string_view name);

/// @returns `invalid_argument`, as `check_spec` does.
result<> check_stop(const proto::TaskSpec& x);

} // namespace coppice
