// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace coppice {

/// Name of the vital that counts the `stuck_threads` of a node.
inline constexpr auto stuck_threads_vital = "stuck threads";

/// The threads of a node that do not return from users' code. Only the end of
/// the process stops them. Thread-safe.
class stuck_threads {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct thread {
    /// Expires when the thread has returned.
    std::weak_ptr<const void> life;

    time_point deadline;

    /// What users are told after the deadline.
    std::string problem;

    /// The slots that it occupies.
    uint32_t slots = 0;
  };

  /// Expects a thread to return by its deadline.
  void watch(thread x);

  /// Returns the threads that were overdue at a call at least a second ago, and
  /// still are. So a freeze of the whole node makes no thread look stuck.
  std::vector<thread> check(time_point now);

private:
  struct entry {
    thread what;
    time_point stuck_from = time_point::max();
  };

  std::mutex mutex_;

  std::vector<entry> entries_;
};

/// Describes the stuck threads of a node in one sentence.
/// @pre *xs* is not empty.
std::string describe(const std::vector<stuck_threads::thread>& xs);

} // namespace coppice
