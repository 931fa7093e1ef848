// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <vector>

namespace coppice {

/// Returns a percentile by the nearest-rank method; 0 if *xs* is empty.
/// @param p From 0 to 1.
inline double percentile(std::vector<double> xs, double p) {
  if (xs.empty())
    return 0;
  std::ranges::sort(xs);
  auto rank = std::ceil(p * static_cast<double>(xs.size()));
  return xs[std::clamp<size_t>(static_cast<size_t>(rank), 1, xs.size()) - 1];
}

} // namespace coppice
