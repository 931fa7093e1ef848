// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <vector>

namespace coppice {

/// How much one part may send to another at a time. The defaults fit into a
/// request, and into an entry of the log under any configuration.
struct batch_limit {
  size_t items = 1'000;
  size_t bytes = size_t{512} << 10;
};

/// Counts what goes into a batch, so that it never exceeds its limit. An item
/// that is larger than the limit goes alone.
class batch_room {
public:
  explicit batch_room(batch_limit limit) : limit_(limit) {
    // nop
  }

  /// Takes room for an item. If there is none, the batch is full: no later item
  /// overtakes this one.
  bool take(size_t bytes) {
    is_full_ |= items_ > 0 && bytes_ + bytes > limit_.bytes;
    if (is_full_)
      return false;
    bytes_ += bytes;
    is_full_ = ++items_ >= limit_.items;
    return true;
  }

  /// Takes room for an item, in the next batch if need be.
  /// @returns Whether the item is the first of its batch.
  bool begins_batch(size_t bytes) {
    if (!take(bytes)) {
      *this = batch_room{limit_};
      take(bytes);
    }
    return items_ == 1;
  }

  bool is_full() const {
    return is_full_;
  }

private:
  batch_limit limit_;
  size_t items_ = 0;
  size_t bytes_ = 0;
  bool is_full_ = false;
};

/// Cuts a list of small items into lists of at most *most*.
template <class T>
std::vector<std::vector<T>> in_batches(const std::vector<T>& xs, size_t most) {
  std::vector<std::vector<T>> out;
  for (auto& x : xs) {
    if (out.empty() || out.back().size() >= most)
      out.emplace_back();
    out.back().push_back(x);
  }
  return out;
}

} // namespace coppice
