// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/spare_threads.hpp"

#include "runtime/os/own_thread.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

namespace coppice {

namespace {

struct spare_threads {
  void serve() {
    std::unique_lock guard{lock};
    while (has_work.wait_for(guard, std::chrono::milliseconds{100},
                             [this] { return !queue.empty(); })) {
      auto next = std::move(queue.front());
      queue.pop_front();
      --idle;
      guard.unlock();
      std::exchange(next, nullptr)();
      guard.lock();
      ++idle;
    }
    --idle;
  }

  std::mutex lock;
  std::condition_variable has_work;
  /// Never longer than *idle*.
  std::deque<std::function<void()>> queue;
  size_t idle = 0;
};

} // namespace

bool run_in_spare_thread(std::function<void()> f) {
  // Never destroyed: a thread may use it while the process ends.
  static auto* all = new spare_threads;
  std::unique_lock guard{all->lock};
  if (all->idle == all->queue.size()) {
    if (!run_in_own_thread([] { all->serve(); }))
      return false;
    ++all->idle;
  }
  all->queue.push_back(std::move(f));
  guard.unlock();
  all->has_work.notify_one();
  return true;
}

} // namespace coppice
