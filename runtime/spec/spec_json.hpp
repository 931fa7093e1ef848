// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/http.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string_view>

namespace coppice {

/// Parses a task spec from JSON, see `from_json`.
/// @returns `invalid_argument` with one line that says what is wrong, and what
///          to do about it. It may quote *json*, control characters included.
result<> read_spec(std::string_view json, proto::TaskSpec& x);

/// Parses several specs, as `read_spec` does.
result<> read_specs(std::string_view json, proto::SubmitTasks& x);

} // namespace coppice
