// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>

namespace coppice {

/// Maximum of `ExecPayload.nodes`.
inline constexpr uint32_t max_gang_nodes = 1'000;

/// Checks `ExecPayload.nodes`, and refuses the options that gangs do not
/// support.
result<> check_gang(const proto::TaskSpec& spec);

} // namespace coppice
