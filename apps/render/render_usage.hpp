// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Renders the CPU, memory and GPU usage of running attempts.

#pragma once

#include "apps/render/text.hpp"
#include "proto/task.pb.h"

#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Returns the (label, text) lines of `coppice task` about a running attempt.
/// The plots are empty if *series* is.
std::vector<std::pair<std::string, std::string>>
usage_lines(const proto::Task& x, const proto::UsageSeries& series,
            unix_ms now);

/// Renders a number of busy processors: "1.95".
std::string render_cpus(double x);

} // namespace coppice
