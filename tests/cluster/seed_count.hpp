// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/support/seeds.hpp"

#include <cstdint>

namespace coppice::test {

/// Returns the number of seeds for a test: *n*, a twentieth of that under a
/// sanitizer, or the value of the environment variable `COPPICE_SEEDS`.
inline uint32_t seed_count(uint32_t n) {
#if defined(COPPICE_SANITIZE_ADDRESS) || defined(COPPICE_SANITIZE_THREAD)
  return requested_seed_count(n / 20 + 1);
#else
  return requested_seed_count(n);
#endif
}

} // namespace coppice::test
