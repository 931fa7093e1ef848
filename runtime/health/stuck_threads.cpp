// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/stuck_threads.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

void stuck_threads::watch(thread x) {
  const std::lock_guard guard{mutex_};
  entries_.push_back({std::move(x)});
}

std::vector<stuck_threads::thread> stuck_threads::check(time_point now) {
  const std::lock_guard guard{mutex_};
  std::erase_if(entries_, [](auto& x) { return x.what.life.expired(); });
  std::vector<thread> out;
  for (auto& x : entries_) {
    if (now >= x.what.deadline)
      x.stuck_from = std::min(x.stuck_from, now + std::chrono::seconds{1});
    if (now >= x.stuck_from)
      out.push_back(x.what);
  }
  return out;
}

std::string describe(const std::vector<stuck_threads::thread>& xs) {
  return xs.front().problem + "; only a regeneration of the node ends "
         + (xs.size() == 1
              ? "that thread"
              : "its " + std::to_string(xs.size()) + " stuck threads");
}

} // namespace coppice
