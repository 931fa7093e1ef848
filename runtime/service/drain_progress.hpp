// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>

namespace coppice {

/// The instances of services on a drained node, as "NAME/N, ...".
struct services_left {
  std::string moving;
  /// No other node can run them.
  std::string staying;
};

services_left find_left(const std::string& node, const proto::NodesReply& nodes,
                        const proto::ServicesReply& services);

} // namespace coppice
