// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <memory>

namespace coppice {

/// Runs functions in detached threads, which may outlive this object.
class spare_threads {
public:
  spare_threads();

  /// Like `run_in_own_thread`, but reuses a thread that finished its work in
  /// the last 100 ms.
  bool run(std::function<void()> f);

private:
  struct pool;

  std::shared_ptr<pool> pool_;
};

} // namespace coppice
