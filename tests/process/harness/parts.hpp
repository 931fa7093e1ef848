// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"

#include <string>
#include <vector>

namespace coppice::trial {

/// Waits for the end of a distributed job or a run while its parts progress.
/// @throws std::runtime_error if they do not.
proto::Task await_parts(client& c, const std::string& id);

/// Returns the pieces or jobs of *id*, with their attempts.
std::vector<proto::Task> read_parts(client& c, const std::string& id);

} // namespace coppice::trial
