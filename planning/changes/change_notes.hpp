// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/changes/change_target.hpp"
#include "proto/api.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns notes for the user about a change: when it takes effect, and what it
/// does not affect.
/// @param after The new spec of the task.
std::vector<std::string>
change_notes(const table_view& view, const proto::ChangeRequest& request,
             const change_target& x, const proto::TaskSpec& after);

} // namespace coppice
