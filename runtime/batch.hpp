// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <vector>

namespace coppice {

/// Maximum size of a batch that one component sends to another. The defaults
/// fit into a request, and into a log entry under any configuration.
struct batch_limit {
  size_t items = 1'000;
  size_t bytes = size_t{512} << 10;
};

/// The size of a batch.
struct batch_size {
  size_t items = 0;
  size_t bytes = 0;

  /// Counts one more item if it stays within *limit*. The first one always
  /// does, so that a large item travels alone.
  bool try_add(size_t item_bytes, const batch_limit& limit) {
    if (items > 0 && (items >= limit.items || bytes + item_bytes > limit.bytes))
      return false;
    *this += {1, item_bytes};
    return true;
  }

  bool has_reached(const batch_limit& limit) const {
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

/// Tracks the remaining capacity of a batch, so that it never exceeds its
/// limit. An item that is larger than the limit gets a batch to itself.
class batch_room {
public:
  explicit batch_room(batch_limit limit) : limit_(limit) {
    // nop
  }

  /// Adds an item if it fits, and returns whether it did. Once an item does not
  /// fit, the batch is full, so that no later item overtakes it.
  bool take(size_t bytes) {
    auto fits = !is_full_ && size_.try_add(bytes, limit_);
    is_full_ = !fits || size_.has_reached(limit_);
    return fits;
  }

  /// Adds an item, starting a new batch if it does not fit.
  /// @returns Whether the item is the first of its batch.
  bool begins_batch(size_t bytes) {
    if (!take(bytes)) {
      *this = batch_room{limit_};
      take(bytes);
    }
    return size_.items == 1;
  }

  bool is_full() const {
    return is_full_;
  }

private:
  batch_limit limit_;
  batch_size size_;
  bool is_full_ = false;
};

/// Cuts a list of small items into lists of at most *items_per_batch*.
template <class T>
std::vector<std::vector<T>>
in_batches(const std::vector<T>& xs, size_t items_per_batch) {
  std::vector<std::vector<T>> out;
  for (auto& x : xs) {
    if (out.empty() || out.back().size() >= items_per_batch)
      out.emplace_back();
    out.back().push_back(x);
  }
  return out;
}

} // namespace coppice
