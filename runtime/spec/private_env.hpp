// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Variables of a task whose values the cluster shows to nobody.

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

namespace coppice {

/// Returns *x* with a marker in place of each private value.
proto::TaskSpec hide_private_env(proto::TaskSpec x);

/// Refuses a spec that was copied from the cluster with those markers.
result<> check_private_env(const proto::TaskSpec& x);

} // namespace coppice
