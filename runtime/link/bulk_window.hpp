// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>

namespace coppice::net {

/// Decides how many bytes of bulk may be on their way over one connection:
/// enough to fill the link, and to queue up for `target` in front of it.
///
/// The queue shows in the one-way delay of slices, as in LEDBAT (RFC 6817).
/// The window follows from it as in FAST TCP (C. Jin et al., 2004).
class bulk_window {
public:
  /// On a steady clock; each end has its own.
  using time = std::chrono::microseconds;

  static constexpr time target{40'000};

  /// Returns the size of the next slice, or 0 if it must wait for a receipt.
  size_t room(time now);

  void sent(size_t bytes, time now);

  /// Takes the receipt for the oldest slice.
  /// @param arrived By the other end's clock; less than 2^62.
  /// @returns False if no slice is on its way.
  bool received(time arrived, time now);

private:
  struct slice {
    size_t bytes;
    /// What was on its way with it.
    size_t flight;
    time sent;
  };

  /// Returns how long a slice has queued on its way out.
  time queued(time one_way, time round_trip, time now);

  static constexpr double first_size = 16 << 10;

  std::deque<slice> slices_;
  size_t flight_ = 0;
  double size_ = first_size;
  time last_receipt_{};
  /// The delays of an empty path.
  time least_round_trip_ = time::max();
  time least_one_way_{};
  std::optional<time> starved_since_;
};

} // namespace coppice::net
