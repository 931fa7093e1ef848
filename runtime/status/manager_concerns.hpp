// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/status/attention.hpp"

#include <vector>

namespace coppice {

/// Lists why the cluster could not spare as many managers as it should: some
/// cannot be reached, do not vote in every group yet, or have yet to leave.
std::vector<proto::Concern> manager_concerns(const cluster_look& x);

} // namespace coppice
