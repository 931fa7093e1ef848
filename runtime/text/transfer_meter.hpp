// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

namespace coppice {

/// Describes a transfer by its progress and its recent rate. Pure.
class transfer_meter {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Records that *done* bytes are done.
  /// @returns Such as "1.0 GiB of 4.0 GiB, 80.0 MiB/s, 38s left". The rate and
  ///          the time are missing during the first second.
  std::string advance(uint64_t done, uint64_t all, time_point now);

private:
  /// Recent times with the bytes done by then, the oldest first.
  std::deque<std::pair<time_point, uint64_t>> samples_;
};

} // namespace coppice
