// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/bulk_window.hpp"

#include <algorithm>

namespace coppice::net {

namespace {

constexpr double min_window_bytes = 4 << 10;
constexpr double max_window_bytes = 16 << 20;

constexpr double min_slice_bytes = 2 << 10;
constexpr double max_slice_bytes = 64 << 10;

/// Added to the window in each round trip, so that competing connections
/// converge to equal shares.
constexpr double fair_bytes = 1 << 10;

/// The window is reset after this much idle time, because other traffic may be
/// using the link.
constexpr auto window_life = std::chrono::seconds{1};

/// If the queueing delay stays high for this long despite a small window, other
/// traffic or a longer path causes it, so the base delay is reset.
constexpr auto max_starvation = std::chrono::seconds{2};

} // namespace

size_t bulk_window::room(time now) {
  if (bytes_in_flight_ == 0 && now - last_receipt_ > window_life) {
    size_ = initial_window_bytes;
    starved_since_.reset();
  }
  if (static_cast<double>(bytes_in_flight_) >= size_)
    return 0;
  return static_cast<size_t>(
    std::clamp(size_ / 8, min_slice_bytes, max_slice_bytes));
}

void bulk_window::sent(size_t bytes, time now) {
  bytes_in_flight_ += bytes;
  slices_.push_back({bytes, bytes_in_flight_, now});
}

bulk_window::time bulk_window::queued(time one_way, time round_trip, time now) {
  if (round_trip < min_round_trip_
      || now - starved_since_.value_or(now) > max_starvation)
    min_round_trip_ = round_trip;
  // The two clocks drift, so bound the outbound queueing delay by the queueing
  // delay of the round trip.
  auto both_ways = round_trip - min_round_trip_;
  min_one_way_ = std::clamp(min_one_way_, one_way - both_ways, one_way);
  auto out = one_way - min_one_way_;
  if (out > target && size_ < initial_window_bytes)
    starved_since_ = starved_since_.value_or(now);
  else
    starved_since_.reset();
  return out;
}

bool bulk_window::received(time arrived, time now) {
  if (slices_.empty())
    return false;
  auto x = slices_.front();
  slices_.pop_front();
  bytes_in_flight_ -= x.bytes;
  last_receipt_ = now;
  auto round_trip = std::max(now - x.sent, time{1});
  auto queue = queued(arrived - x.sent, round_trip, now);
  auto gain = queue < target / 4
                ? 2.0
                : 1.0 * (round_trip - queue + target) / round_trip;
  auto goal = static_cast<double>(x.flight) * gain + fair_bytes;
  auto bytes = static_cast<double>(x.bytes);
  if (goal > size_)
    size_ = std::min(goal, size_ + bytes);
  else if (queue > target)
    size_ = std::max(goal, size_ - bytes / 2);
  size_ = std::clamp(size_, min_window_bytes, max_window_bytes);
  return true;
}

} // namespace coppice::net
