// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "tls/credential.hpp"

#include <chrono>
#include <vector>

namespace coppice {

/// Exchanges an invitation for a credential. Asks the managers in turn until
/// one of them answers, each at least once. Blocks.
/// @param request The join request; this function adds the invitation and the
///                key.
/// @returns `invalid_argument` if a manager refuses.
result<tls::credential> enrol(const std::vector<host_port>& managers,
                              const proto::Invitation& invitation,
                              proto::JoinRequest request,
                              std::chrono::milliseconds patience);

/// Calls `enrol` with the managers and the invitation in the config of a fleet
/// node.
result<tls::credential> enrol_in_fleet(const node_config& x,
                                       std::chrono::milliseconds patience);

} // namespace coppice
