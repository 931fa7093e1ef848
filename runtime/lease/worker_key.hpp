// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <compare>
#include <cstdint>
#include <string>

namespace coppice {

/// One start of a node, as leases and offers refer to it.
struct worker_key {
  /// Name of the node.
  std::string node;
  /// Number of the start; a later one is higher.
  uint64_t incarnation = 0;

  auto operator<=>(const worker_key&) const = default;
};

} // namespace coppice
