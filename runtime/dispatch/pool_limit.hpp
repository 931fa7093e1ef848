// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <compare>
#include <cstdint>
#include <string>

namespace coppice {

/// A pool of a class: limits how many of its tasks run at a time, per product.
struct pool_limit {
  std::string name;
  uint32_t places = 1;

  auto operator<=>(const pool_limit&) const = default;
};

/// Tells users that a pool is full, in a sentence without a full stop.
/// @relates pool_limit
std::string describe_full(const pool_limit& x);

} // namespace coppice
