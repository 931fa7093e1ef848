// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/leak_watch.hpp"

#include <algorithm>

namespace coppice {

std::optional<proto::Vital> leak_watch::measured(uint64_t bytes, uint64_t ram,
                                                 time_point now) {
  auto hundredth = ram / 100;
  if (hundredth == 0 || bytes < 80 * hundredth) {
    mark_ = 0;
    return std::nullopt;
  }
  if (mark_ == 0) {
    mark_ = bytes;
    marked_at_ = now;
  }
  if (bytes < std::max(90 * hundredth, mark_ + hundredth))
    return std::nullopt;
  auto seconds
    = std::max(std::chrono::duration<double>{now - marked_at_}.count(), 0.001);
  auto rate = static_cast<double>(bytes - mark_) / seconds;
  mark_ = bytes;
  marked_at_ = now;
  proto::Vital out;
  out.set_name("memory");
  out.set_unit("B");
  out.set_value(static_cast<double>(bytes));
  out.set_limit(static_cast<double>(ram));
  out.set_growth_per_hour(rate * 3'600);
  out.set_seen_s(seconds);
  out.set_left_s(std::max(out.limit() - out.value(), 0.0) / rate);
  out.set_worn(true);
  return out;
}

} // namespace coppice
