// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>

namespace coppice {

/// The size of a batch, or a limit on it.
struct batch_size {
  size_t items = 0;
  size_t bytes = 0;

  /// Counts one more item if it stays within *limit*. The first one always
  /// does, so that a large item travels alone.
  bool try_add(size_t item_bytes, const batch_size& limit) {
    if (items > 0 && (items >= limit.items || bytes + item_bytes > limit.bytes))
      return false;
    *this += {1, item_bytes};
    return true;
  }

  bool has_reached(const batch_size& limit) const {
    return items >= limit.items || bytes >= limit.bytes;
  }

  batch_size& operator+=(const batch_size& x) {
    items += x.items;
    bytes += x.bytes;
    return *this;
  }

  batch_size& operator-=(const batch_size& x) {
    items -= x.items;
    bytes -= x.bytes;
    return *this;
  }
};

} // namespace coppice
