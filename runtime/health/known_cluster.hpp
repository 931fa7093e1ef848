// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace coppice {

/// The id of the cluster that a node belongs to; 0 while it knows none. The
/// node sends it with its requests, so that another cluster refuses them.
using known_cluster = std::shared_ptr<std::atomic<uint64_t>>;

inline known_cluster make_known_cluster() {
  return std::make_shared<std::atomic<uint64_t>>(0);
}

} // namespace coppice
