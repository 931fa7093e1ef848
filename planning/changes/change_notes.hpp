// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/changes/change_target.hpp"
#include "proto/api.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Tells a user what to know about a change: when it takes effect, and what it
/// leaves as it is.
/// @param after The new spec of the task.
std::vector<std::string>
change_notes(const table_view& view, const proto::ChangeRequest& request,
             const change_target& x, const proto::TaskSpec& after);

} // namespace coppice
