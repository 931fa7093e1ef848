// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

namespace coppice::test {

#if defined(COPPICE_SANITIZE_ADDRESS) || defined(COPPICE_SANITIZE_THREAD)
inline constexpr auto is_sanitized = true;
#else
inline constexpr auto is_sanitized = false;
#endif

/// Returns whether a test replays the one seed in the environment variable
/// `COPPICE_SEED`. What holds for many seeds need not hold for one.
inline bool replays() {
  return std::getenv("COPPICE_SEED") != nullptr;
}

/// Returns the number in the environment variable *name*, or else *fallback*.
/// @throws std::invalid_argument unless it is from 1 to *max*.
inline uint32_t number_from(const std::string& name, uint32_t fallback,
                            uint32_t max = UINT32_MAX) {
  auto* text = std::getenv(name.c_str());
  if (!text)
    return fallback;
  char* end = nullptr;
  auto x = std::strtoull(text, &end, 10);
  if (*end != 0 || x < 1 || x > max)
    throw std::invalid_argument{name + " must be a number from 1 to "
                                + std::to_string(max)};
  return static_cast<uint32_t>(x);
}

/// Returns the seed of a test that has only one: `COPPICE_SEED`, or else
/// `COPPICE_FIRST_SEED`, which scripts/soak draws, or else 1.
inline uint32_t first_seed() {
  return number_from("COPPICE_SEED", number_from("COPPICE_FIRST_SEED", 1));
}

/// Returns *n* consecutive seeds, beginning with `first_seed()`.
/// `COPPICE_SEEDS` replaces *n*, and a replay has only one seed.
inline std::vector<uint32_t> seeds(uint32_t n) {
  std::vector<uint32_t> result(
    replays() ? 1 : number_from("COPPICE_SEEDS", n, 100'000'000));
  std::iota(result.begin(), result.end(), first_seed());
  return result;
}

/// Like `seeds`, for a test that takes long: under a sanitizer it gets only a
/// twentieth of them.
inline std::vector<uint32_t> slow_seeds(uint32_t n) {
  return seeds(is_sanitized ? n / 20 + 1 : n);
}

} // namespace coppice::test
