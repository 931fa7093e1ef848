// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/batch.hpp"

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

namespace coppice {

/// A queue that returns its items in batches of limited size, and holds them
/// back while too many earlier batches are unanswered.
template <class T>
class batch_queue {
public:
  /// @param limit Maximum size of a batch.
  /// @param window Total of unanswered batches at which no more are handed out.
  batch_queue(batch_limit limit, batch_limit window)
    : limit_(limit),
      window_(window) {
    // nop
  }

  void push(T x, size_t bytes) {
    items_.emplace_back(std::move(x), bytes);
    queued_ += {1, bytes};
  }

  /// Removes the next batch, which may be empty.
  /// @param size Receives the size of the batch, to be passed to `answered`.
  std::vector<T> take(batch_size& size) {
    size = {};
    std::vector<T> out;
    while (has_batch() && size.try_add(items_.front().second, limit_)) {
      out.push_back(std::move(items_.front().first));
      items_.pop_front();
    }
    queued_ -= size;
    unanswered_ += size;
    return out;
  }

  /// Records that a batch was accepted or refused.
  void answered(const batch_size& size) {
    unanswered_ -= size;
  }

  bool has_batch() const {
    return !items_.empty() && !unanswered_.has_reached(window_);
  }

  /// Returns whether a whole batch is waiting, so the producer should pause.
  bool is_full() const {
    return queued_.has_reached(limit_);
  }

private:
  batch_limit limit_;

  batch_limit window_;

  /// Items with their sizes in bytes.
  std::deque<std::pair<T, size_t>> items_;

  batch_size queued_;

  batch_size unanswered_;
};

} // namespace coppice
