// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/log_bounds.hpp"

#include "runtime/disk/eviction_queue.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace coppice {

std::vector<kept_log> beyond_bounds(std::vector<kept_log> xs,
                                    const log_bounds& bounds, int64_t now_ms) {
  std::sort(xs.begin(), xs.end(), [](const kept_log& a, const kept_log& b) {
    return std::tie(a.ended_ms, a.key) < std::tie(b.ended_ms, b.key);
  });
  std::vector<bool> is_beyond(xs.size());
  eviction_queue<kept_log> sent;
  eviction_queue<kept_log> unsent;
  uint64_t total = 0;
  for (size_t i = 0; i < xs.size(); ++i) {
    is_beyond[i]
      = !xs[i].is_unsent && now_ms - xs[i].ended_ms > bounds.keep.count();
    if (!is_beyond[i]) {
      (xs[i].is_unsent ? unsent : sent).add(xs[i].user, xs[i], xs[i].bytes);
      total += xs[i].bytes;
    }
  }
  while (total > bounds.max_bytes) {
    auto* x = sent.pop();
    x = x ? x : unsent.pop();
    total -= x->bytes;
    is_beyond[static_cast<size_t>(x - xs.data())] = x != &xs.back();
  }
  std::vector<kept_log> out;
  for (size_t i = 0; i < xs.size(); ++i)
    if (is_beyond[i])
      out.push_back(std::move(xs[i]));
  return out;
}

} // namespace coppice
