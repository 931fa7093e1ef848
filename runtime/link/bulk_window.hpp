// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>

namespace coppice::net {

/// Congestion window for bulk data on one connection: large enough to fill the
/// link and cause a queueing delay of `target`.
///
/// The queueing delay is measured from the one-way delay of slices, as in
/// LEDBAT (RFC 6817). The window is adjusted as in FAST TCP (C. Jin et al.,
/// 2004).
class bulk_window {
public:
  /// On a steady clock; each end has its own.
  using time = std::chrono::microseconds;

  /// The queueing delay that the window aims for.
  static constexpr time target{40'000};

  /// Returns the size of the next slice, or 0 if it must wait for a receipt.
  size_t room(time now);

  void sent(size_t bytes, time now);

  /// Handles the acknowledgement of the oldest slice in flight.
  /// @param arrived By the other end's clock; less than 2^62.
  /// @returns False if no slice is in flight.
  bool received(time arrived, time now);

private:
  struct slice {
    size_t bytes;
    /// Bytes in flight when this slice was sent, including the slice.
    size_t flight;
    time sent;
  };

  /// Estimates the outbound queueing delay of a slice, and updates the base
  /// delays.
  time queued(time one_way, time round_trip, time now);

  static constexpr double initial_window_bytes = 16 << 10;

  std::deque<slice> slices_;
  size_t bytes_in_flight_ = 0;
  double size_ = initial_window_bytes;
  time last_receipt_{};
  /// The base delays, without any queueing.
  time min_round_trip_ = time::max();
  time min_one_way_{};
  /// Since when the delay has exceeded `target` despite a small window.
  std::optional<time> starved_since_;
};

} // namespace coppice::net
