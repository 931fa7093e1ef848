// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/batch.hpp"

#include <array>

namespace coppice::test {

/// Returns a limit that a random test crosses all the time, by count or by
/// bytes; for some seeds the real one.
inline batch_limit tiny_batch(size_t seed) {
  constexpr std::array<batch_limit, 6> all{
    {{1}, {2}, {7}, {1'000, 1}, {7, 400}, {}}};
  return all[seed % all.size()];
}

} // namespace coppice::test
