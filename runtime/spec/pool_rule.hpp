// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string_view>
#include <vector>

namespace coppice {

/// Maximum number of pools of a task.
inline constexpr int max_pools = 8;

/// Maximum length of the name of a pool.
inline constexpr size_t max_pool_bytes = 64;

/// Parses `NAME:N`.
/// @returns `invalid_argument` with the reason, as the end of a sentence.
result<proto::Pool> parse_pool(std::string_view text);

/// Returns the pools of a checked spec, ordered by name.
std::vector<proto::Pool> pools_of(const proto::TaskSpec& spec);

/// Checks the pools of a spec.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_pools(const proto::TaskSpec& spec);

} // namespace coppice
