// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/share_book.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

// -- modifiers ----------------------------------------------------------------

void share_book::set_limits(limits_by_product xs) {
  limits_ = std::move(xs);
  for (auto& [product, x] : accounts_)
    advance(product, x);
}

void share_book::set_capacity(const resources& x) {
  if (std::exchange(capacity_, x) != x)
    for (auto& [product, y] : accounts_)
      advance(product, y);
}

void share_book::pick(uint32_t product, const resources& size) {
  auto& x = accounts_[product];
  x.held += size;
  x.picked += size;
}

void share_book::settle(uint32_t product, const resources& size,
                        const worker_key* leased_to) {
  auto& x = accounts_[product];
  x.picked = x.picked.less(size);
  if (leased_to) {
    workers_[*leased_to][product] += size;
    return;
  }
  x.held = x.held.less(size);
  advance(product, x);
}

uint32_t share_book::report(const worker_key& worker, holdings now) {
  auto& known = workers_[worker];
  uint32_t grown = 0;
  for (auto& [product, size] : now) {
    accounts_[product].held += size;
    if (!known[product].covers(size))
      count_served(grown = product);
  }
  for (auto& [product, size] : known) {
    auto& x = accounts_[product];
    x.held = x.held.less(size);
    if (auto i = now.find(product); i == now.end() || !i->second.covers(size))
      advance(product, x);
  }
  known = std::move(now);
  if (known.empty())
    workers_.erase(worker);
  return grown;
}

void share_book::count_waiting(uint32_t product, const resources& size,
                               bool waits) {
  auto count_in = [&](std::map<uint32_t, size_t>& xs) {
    if (waits) {
      ++xs[product];
    } else if (--xs[product] == 0) {
      xs.erase(product);
      if (xs.size() == 1)
        advance(xs.begin()->first, accounts_[xs.begin()->first]);
    }
  };
  if (size.ram_mib > 0)
    count_in(awaiting_ram_);
  if (size.milli_gpus > 0)
    count_in(awaiting_gpus_);
}

void share_book::count_served(uint32_t product) {
  accounts_[product].served = ++starts_;
}

void share_book::count_end(uint32_t product, bool was_short, ms now) {
  accounts_[product].short_task_ended_at
    = was_short ? std::optional{now} : std::nullopt;
}

void share_book::advance(uint32_t product, account& x) {
  if (!std::exchange(x.has_advanced, true))
    advanced_.push_back(product);
}

std::vector<uint32_t> share_book::take_advanced() {
  for (auto product : advanced_)
    accounts_[product].has_advanced = false;
  return std::exchange(advanced_, {});
}

// -- properties ---------------------------------------------------------------

const share_book::account& share_book::of(uint32_t product) const {
  static const account empty;
  auto i = accounts_.find(product);
  return i == accounts_.end() ? empty : i->second;
}

const proto::ProductLimits& share_book::limits_of(uint32_t product) const {
  auto i = limits_.find(product);
  return i == limits_.end() ? proto::ProductLimits::default_instance()
                            : i->second;
}

bool share_book::is_capped(uint32_t product) const {
  auto& x = limits_of(product);
  return x.has_max_slots() || x.has_max_ram_bytes() || x.has_max_gpus();
}

bool share_book::allows(uint32_t product, const resources& size) const {
  return !exceeded_cap(limits_of(product), of(product).held, size);
}

double share_book::level_with(uint32_t product, const resources& held,
                              const resources& counted) const {
  double share = share_of(limits_of(product));
  auto level = 0.0;
  for (auto what : all_resources) {
    // A resource that only drained nodes have is not contested, so it is
    // ignored.
    if (what != resource::slots && (counted[what] == 0 || capacity_[what] == 0))
      continue;
    auto all = static_cast<double>(std::max<uint64_t>(capacity_[what], 1));
    // One division, so that equal fractions are equal.
    level = std::max(level, static_cast<double>(held[what]) / (all * share));
  }
  return level;
}

resources share_book::contended_in(const resources& size) const {
  return {size.slots, awaiting_ram_.size() > 1 ? size.ram_mib : 0, 0,
          awaiting_gpus_.size() > 1 ? size.milli_gpus : 0};
}

share_book::rank share_book::rank_of(uint32_t product,
                                     const resources& size) const {
  auto& x = of(product);
  return {level_with(product, x.held, contended_in(size)), x.served, product};
}

} // namespace coppice
