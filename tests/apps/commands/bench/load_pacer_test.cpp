// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/load_pacer.hpp"

#include <caf/test/dsl.hpp>

#include <algorithm>
#include <deque>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr load_pacer pacer{.duration = 3s,
                           .max_items = 100'000,
                           .max_window = 4'000,
                           .batches_per_window = 4};

struct paced_run {
  load_progress load;
  size_t peak_window = 0;
};

/// Runs *x* against a cluster that completes *rate* items per second.
paced_run simulate(const load_pacer& x, double rate) {
  paced_run out;
  auto& load = out.load;
  for (std::deque<size_t> open;; open.pop_front()) {
    while (auto count = x.next_batch(load))
      load.sent += open.emplace_back(count);
    if (open.empty())
      return out;
    out.peak_window = std::max(out.peak_window, load.sent - load.done);
    load.done += open.front();
    load.elapsed += bench_seconds{static_cast<double>(open.front()) / rate};
  }
}

} // namespace

CAF_TEST(only one item is sent until the first has ended) {
  CAF_CHECK(pacer.next_batch({}) == 1);
  CAF_CHECK(pacer.next_batch({1, 0, 1s}) == 0);
}

CAF_TEST(a slow cluster finishes soon after the duration) {
  for (auto rate : {0.5, 3.0, 100.0, 10'000.0}) {
    auto elapsed = simulate(pacer, rate).load.elapsed;
    CAF_CHECK(elapsed >= 3s && elapsed < 4.1s);
  }
}

CAF_TEST(a fast cluster reaches the limits and never exceeds them) {
  auto x = simulate(pacer, 1e6);
  CAF_CHECK(x.load.done == 100'000);
  CAF_CHECK(x.peak_window == 4'000);
}

CAF_TEST(slow items fill the slots unless a cap forbids that) {
  auto wide = pacer;
  wide.parallelism = 40;
  CAF_CHECK(wide.next_batch({9, 9, 2s}) == 10);
  wide.max_window = 1;
  CAF_CHECK(simulate(wide, 100).peak_window == 1);
}
