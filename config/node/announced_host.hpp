// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"

#include <string>

namespace coppice {

/// Returns the host at which others reach a listener of this node. May wait
/// two seconds for a name server.
std::string announced_host(const node_config& x, const host_port& listening);

/// Returns the host at which the ranks of a gang reach this worker. That is a
/// loopback address if the node talks to its cluster only through loopback.
std::string host_for_ranks(const node_config& x);

} // namespace coppice
