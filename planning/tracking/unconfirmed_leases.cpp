// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/unconfirmed_leases.hpp"

namespace coppice {

std::vector<attempt_key>
unconfirmed_leases::take_lost(const lease_book& book, time_point now,
                              std::chrono::milliseconds timeout) {
  std::vector<attempt_key> out;
  std::erase_if(backlogs_, [&](auto& x) { return x.second < now - timeout; });
  while (!queue_.empty()) {
    auto [since, key] = queue_.front();
    auto* held = book.find(key);
    auto is_open = held && !held->started && !held->ended;
    if (is_open && since > now - timeout)
      break;
    queue_.pop_front();
    if (book.overdue(key) && !backlogs_.contains(held->worker.node))
      out.push_back(key);
    else if (is_open) // Its node is silent or held up, which proves nothing.
      add(key, now);
  }
  return out;
}

} // namespace coppice
