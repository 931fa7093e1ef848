// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/support/seeds.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice::trial {

/// Options of a trial of tasks.
struct trial_options {
  int managers = 1;
  /// 0: two if there are several managers, otherwise one.
  int workers = 0;
  int shards = 1;
  int tasks = 1'200;
  int kills = 6;
  int freezes = 1;
  /// How often a manager loses its data. Needs several managers.
  int losses = 0;
  /// How often a node is cut off from others.
  int partitions = 0;
  /// Lease of workers, which lasts this long without a keep-alive.
  std::chrono::milliseconds lease{2'000};
  /// Pause between the end of one fault and the next one.
  std::chrono::milliseconds pause{1'000};
  uint32_t seed = test::first_seed();
};

/// Reads `--managers 3 --kills 8 ...`.
/// @throws std::invalid_argument if there are other arguments.
trial_options parse(const std::vector<std::string>& args);

/// Returns a line that describes *x*.
std::string describe(const trial_options& x);

} // namespace coppice::trial
