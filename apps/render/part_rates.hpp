// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns the activity of the parts below a place between two measurements.
/// @param deep Includes all descendants, the busiest first; otherwise only
///             children, in their order.
std::vector<proto::PartRate> part_rates(const proto::TreePart& before,
                                        const proto::TreePart& after,
                                        bool deep);

/// Returns the name of a part's state.
const char* part_state(proto::TreePart::State x);

/// Renders the table of `ls`.
std::string render_parts(const std::vector<proto::PartRate>& xs);

/// Renders the table of `coppice top`.
std::string render_rates(const std::vector<proto::PartRate>& xs);

} // namespace coppice
