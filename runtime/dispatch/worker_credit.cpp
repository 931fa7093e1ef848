// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/worker_credit.hpp"

#include <algorithm>

namespace coppice {

void worker_credit::pulled(const slot_offer& slots, uint64_t seen,
                           holdings held) {
  held_ = std::move(held);
  pulled_ = slots;
  last_number_ = std::max(last_number_, seen); // The leader may have changed.
  while (!sent_.empty() && sent_.front().first <= seen) {
    for (auto& [product, size] : sent_.front().second)
      unseen_ = unseen_.less(size);
    sent_.pop_front();
  }
}

uint64_t worker_credit::send(holdings sizes) {
  for (auto& [product, size] : sizes)
    unseen_ += size;
  sent_.emplace_back(++last_number_, std::move(sizes));
  return last_number_;
}

slot_offer worker_credit::available() const {
  return pulled_.less(unseen_);
}

holdings worker_credit::held() const {
  auto out = held_;
  for (auto& [number, sizes] : sent_)
    add_holdings(out, sizes);
  return out;
}

} // namespace coppice
