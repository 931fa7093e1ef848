// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"

#include <chrono>

// While a group has no leader, a manager lists the nodes as far as it knows
// them: nodes may be missing, and busy nodes may look idle. A command that acts
// on the list must wait for a complete one.

namespace coppice {

/// Asks for the nodes until every leader has contributed to the list.
/// @returns Like `client::ask`; a refusal after *timeout*.
result<proto::Reply> ask_complete_nodes(client& cluster,
                                        std::chrono::milliseconds timeout,
                                        proto::NodesRequest::Part part = {});

} // namespace coppice
