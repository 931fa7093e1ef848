// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <mutex>
#include <utility>

namespace coppice {

/// A value that threads share, with its mutex.
template <class T>
class guarded {
public:
  /// Invokes *fun* with the value and *xs* under the lock, and returns a copy
  /// of its result.
  template <class F, class... Ts>
  auto with(F fun, Ts&&... xs) {
    std::lock_guard guard{mutex_};
    return std::invoke(fun, value_, std::forward<Ts>(xs)...);
  }

private:
  std::mutex mutex_;
  T value_;
};

} // namespace coppice
