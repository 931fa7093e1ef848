// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/metrics/cluster_reading.hpp"

#include <cstddef>
#include <string>

namespace coppice::api {

/// Maximum number of products, of triggers and of nodes that get their own
/// series. A cluster never has more services than this.
inline constexpr size_t max_metric_subjects = 1'000;

/// Renders the cluster's metrics for Prometheus. Data that could not be read
/// gets no series, because a stale value or a zero would look current.
/// @param max_count See `max_metric_subjects`. Subjects that need attention are
///                  kept first.
std::string render_cluster(const cluster_metric_data& x,
                           size_t max_count = max_metric_subjects);

} // namespace coppice::api
