// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_copies.hpp"

#include "runtime/request/request_rules.hpp"

#include <random>

namespace coppice {

void number_copy(proto::Request& x, uint32_t step) {
  // Submits and leases have keys of their own, and files are named by content.
  if (x.has_submit() || x.has_lease_tasks() || x.has_client_lease()
      || x.has_store_files() || changes_nothing(x))
    return;
  if (x.copy_key() != 0)
    return x.set_copy(x.copy() + step);
  thread_local std::mt19937_64 keys{[] {
    std::random_device source;
    return uint64_t{source()} << 32 | source();
  }()};
  x.set_copy_key(keys() | 1);
}

bool request_copies::is_overtaken(const proto::Request& x) {
  constexpr size_t max_keys = 10'000;
  if (auto known = latest_.find(x.copy_key()); known != latest_.end())
    return x.copy() < (known->second = std::max(known->second, x.copy()));
  if (x.copy() == 0 || x.copy_key() == 0)
    return false;
  latest_[order_.emplace_back(x.copy_key())] = x.copy();
  if (order_.size() > max_keys) {
    latest_.erase(order_.front());
    order_.pop_front();
  }
  return false;
}

} // namespace coppice
