// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Environment variables of a task whose values the cluster never displays.

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

namespace coppice {

/// Returns *x* with a marker in place of each private value.
proto::TaskSpec hide_private_env(proto::TaskSpec x);

/// Validates the private variables. Also refuses a spec that was copied from
/// `hide_private_env`, with markers in place of the values.
result<> check_private_env(const proto::TaskSpec& x);

} // namespace coppice
