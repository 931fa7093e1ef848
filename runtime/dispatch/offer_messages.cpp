// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/offer_messages.hpp"

namespace coppice {

void write_savings(const std::vector<saving>& xs, reservation_list& out) {
  for (auto& x : xs) {
    auto& to = *out.Add();
    to.set_number(x.number);
    to.set_slots(x.size.slots);
    to.set_ram_mib(x.size.ram_mib);
    to.set_gpus(x.size.gpus);
  }
}

std::vector<saving> read_reservations(const reservation_list& xs) {
  std::vector<saving> out;
  for (auto& x : xs)
    out.push_back({x.number(), {x.slots(), x.ram_mib(), x.gpus()}});
  return out;
}

void write_offer(const slot_offer& slots, const saving_news& news,
                 proto::Pull& out) {
  out.set_free(slots.free);
  out.set_idle(slots.idle.slots);
  out.set_slots(slots.total.slots);
  out.set_idle_ram_mib(slots.idle.ram_mib);
  out.set_ram_mib(slots.total.ram_mib);
  out.set_idle_gpus(slots.idle.gpus);
  out.set_gpus(slots.total.gpus);
  write_savings(news.line, *out.mutable_savings());
  out.set_starts(news.starts);
  out.set_is_shared(news.is_shared);
}

slot_offer read_offer(const proto::Pull& x) {
  slot_offer out{x.free()};
  // The oldest workers say only how many slots are free.
  if (x.slots() > 0) {
    out.idle = {x.idle(), x.idle_ram_mib(), x.idle_gpus()};
    out.total = {x.slots(), x.ram_mib(), x.gpus()};
  }
  return out;
}

saving_news read_saving_news(const proto::Pull& x) {
  return {read_reservations(x.savings()), x.starts(), x.is_shared()};
}

void write_holdings(const holdings& xs, proto::Pull& out) {
  for (auto& [product, size] : xs) {
    auto& to = *out.add_holdings();
    to.set_product(product);
    *to.mutable_room() = to_room(size);
  }
}

holdings read_holdings(const proto::Pull& x) {
  holdings out;
  for (auto& y : x.holdings())
    out[y.product()] = from_room(y.room());
  return out;
}

} // namespace coppice
