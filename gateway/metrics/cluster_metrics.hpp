// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/metrics/cluster_reading.hpp"

#include <cstddef>
#include <string>

namespace coppice::api {

/// Maximum number of products, of triggers and of nodes that have series of
/// their own. A cluster has no more services than that.
inline constexpr size_t most_subjects = 1'000;

/// Renders the numbers of a cluster for Prometheus. A part that is absent has
/// no series: an old value or a zero would look like news.
/// @param most See `most_subjects`. Those that need attention come first.
std::string render_cluster(const cluster_numbers& x,
                           size_t most = most_subjects);

} // namespace coppice::api
