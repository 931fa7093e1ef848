// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <map>
#include <string>
#include <vector>

namespace coppice::sim {

/// Covers each row of the option table that an accepted spec uses.
void cover_options(const proto::TaskSpec& x);

/// Returns what should have occurred but has not, and each exception that has
/// occurred although it should not.
/// @param covered How many seeds have covered each thing.
std::vector<std::string>
find_coverage_gaps(const std::map<std::string, size_t>& covered);

} // namespace coppice::sim
