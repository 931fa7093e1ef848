// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node.hpp"
#include "config/node/node_config.hpp"

#include <memory>

namespace coppice {

/// Starts the part of a node that runs tasks of the kind "request". It sends
/// requests to services like a gateway, but needs none.
std::unique_ptr<node_part> start_request_sender(const node_config& config,
                                                node_surroundings here);

} // namespace coppice
