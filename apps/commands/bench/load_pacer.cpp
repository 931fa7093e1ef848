// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/load_pacer.hpp"

#include <algorithm>

namespace coppice {

size_t load_pacer::next_batch(const load_progress& x) const {
  if (x.done == 0)
    return x.sent == 0 ? 1 : 0;
  if (x.elapsed >= duration)
    return 0;
  // The window holds work for a third of the duration. It grows in steps,
  // because the first few items predict little.
  auto by_rate = static_cast<size_t>(
    static_cast<double>(x.done)
    * std::min(duration / 3 / std::max(x.elapsed, bench_seconds{1e-6}), 8.0));
  auto window = std::min(
    {std::max({by_rate, parallelism, size_t{1}}), 8 * x.done, max_window});
  auto batch = std::max<size_t>(window / batches_per_window, 1);
  return x.sent - x.done + batch > window ? 0
                                          : std::min(batch, max_items - x.sent);
}

} // namespace coppice
