// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/demand_outbox.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

void demand_outbox::set_shards(uint32_t count, uint32_t own) {
  receivers_.resize(std::max<size_t>(count, receivers_.size()));
  own_ = own;
}

void demand_outbox::update(proto::Demand x, ms now) {
  // The receivers rank the products themselves.
  auto& items = *x.mutable_items();
  std::sort(items.pointer_begin(), items.pointer_end(), [](auto* a, auto* b) {
    return std::pair{a->product(), a->task_class()}
           < std::pair{b->product(), b->task_class()};
  });
  // Each clearing renews the protection of its worker.
  if (x.clearings().empty()
      && (is_empty() || now - changed_at_ < repeat_interval)
      && x.SerializeAsString() == demand_.SerializeAsString())
    return;
  demand_ = std::move(x);
  ++version_;
  changed_at_ = now;
}

void demand_outbox::on_new_leader(uint32_t shard) {
  if (shard < receivers_.size() && !is_empty()) {
    receivers_[shard].version = 0;
    receivers_[shard].not_before = {};
  }
}

std::vector<proto::Demand> demand_outbox::take_due(ms now) {
  std::vector<proto::Demand> out;
  for (uint32_t shard = 0; shard < receivers_.size(); ++shard) {
    auto& to = receivers_[shard];
    if (shard == own_ || to.version == version_ || to.is_in_flight
        || now < to.not_before)
      continue;
    to.version = version_;
    to.is_in_flight = true;
    auto& x = out.emplace_back(demand_);
    x.set_to_shard(shard);
    x.set_is_first(!to.is_introduced);
    x.set_valid_ms(3 * repeat_interval.count());
  }
  return out;
}

void demand_outbox::on_answer(uint32_t shard, bool is_delivered, ms now) {
  auto& to = receivers_.at(shard);
  to.is_in_flight = false;
  to.is_introduced |= is_delivered;
  if (!is_delivered) {
    to.version = 0;
    to.not_before = now + retry_delay;
  }
}

bool demand_outbox::has_work() const {
  for (uint32_t shard = 0; shard < receivers_.size(); ++shard)
    if (shard != own_ && receivers_[shard].version != version_)
      return true;
  return !is_empty();
}

} // namespace coppice
