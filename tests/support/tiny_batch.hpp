// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/batch.hpp"

#include <array>

namespace coppice::test {

/// Returns a batch limit so small that a randomized test often exceeds it, by
/// count or by bytes. For some seeds, returns the default limit.
inline batch_limit tiny_batch(size_t seed) {
  constexpr std::array<batch_limit, 6> all{
    {{1}, {2}, {7}, {1'000, 1}, {7, 400}, {}}};
  return all[seed % all.size()];
}

} // namespace coppice::test
