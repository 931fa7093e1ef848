// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace coppice {

/// Adapts the number of concurrent bulk requests: many are needed to fill a
/// high-latency link, but on a slow link they would time out.
class request_window {
public:
  /// Lower and upper bound of `size`.
  static constexpr size_t least = 2;
  /// The maximum size of the window.
  static constexpr size_t most = 16;

  size_t size() const {
    return size_;
  }

  /// @param open Number of open requests, this one included.
  void answered(std::chrono::nanoseconds took, size_t open) {
    if (took > std::chrono::seconds{4})
      size_ = std::max(size_ - 1, least);
    else if (took < std::chrono::seconds{2} && open >= size_)
      size_ = std::min(size_ + 1, most);
  }

private:
  size_t size_ = 4;
};

} // namespace coppice
