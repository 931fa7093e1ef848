// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/attempt_key.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// Groups attempts by the numbers of their products. `status` has a separate
/// note for each product, because members see only those of their own.
inline std::map<uint32_t, std::vector<attempt_key>>
group_by_product(const std::vector<attempt_key>& xs) {
  std::map<uint32_t, std::vector<attempt_key>> out;
  for (auto& x : xs)
    out[x.task.product].push_back(x);
  return out;
}

} // namespace coppice
