// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>

namespace coppice {

/// The instances of services on a drained node, as "NAME/N, ...".
struct services_left {
  /// The instances that another node can take over.
  std::string moving;
  /// The instances that no other node can run.
  std::string staying;
  /// A line for each of the latter that has data on the node.
  std::string advice;
};

/// Returns the services that are still on *node*, split by whether another node
/// can take them.
services_left find_left(const std::string& node, const proto::NodesReply& nodes,
                        const proto::ServicesReply& services);

} // namespace coppice
