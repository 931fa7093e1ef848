// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>

namespace coppice {

using bench_seconds = std::chrono::duration<double>;

/// How far a measurement has come, in tasks or chunks.
struct load_progress {
  size_t sent = 0;
  size_t done = 0;
  bench_seconds elapsed{};
};

/// Decides how much work a measurement sends. The window of unfinished items
/// begins at one and follows the measured rate, so that a fast cluster is kept
/// busy and a slow one finishes soon after *duration*.
struct load_pacer {
  /// Returns the number of items to send next; 0 to wait for earlier ones. If
  /// none is unfinished, 0 ends the measurement.
  size_t next_batch(const load_progress& x) const;

  bench_seconds duration{};
  size_t max_items = 0;
  size_t max_window = 1;
  /// The window grows to this size however slow the items are.
  size_t parallelism = 1;
  size_t batches_per_window = 1;
};

} // namespace coppice
