// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/timeline.hpp"
#include "runtime/lease/worker_key.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace coppice {

/// How far a worker has got with the assignments that its leader has sent.
struct assignment_progress {
  uint64_t seen = 0;
  uint64_t sent = 0;
};

/// Tracks the attempts on each worker: those that it has reported, and the
/// picks that it did not know of at that time.
class running_book {
public:
  /// Records a pull, which has a *report* only if the attempts have changed.
  void pulled(const worker_key& worker, std::optional<running_report> report,
              assignment_progress progress);

  void picked(const worker_key& worker, const running_attempt& x);

  /// Records that a pick was refused, or is sent before the next pull is heard.
  void settled(const worker_key& worker, const task_id& id, bool granted);

  void forget(const worker_key& worker);

  std::vector<running_attempt> attempts_on(const worker_key& worker) const;

  /// Returns whether *worker* reports its attempts. Scheduling clients do not.
  bool knows(const worker_key& worker) const;

  /// Returns the default stop timeout of *worker*.
  std::chrono::milliseconds stop_timeout_on(const worker_key& worker) const;

  /// Returns the longest default stop timeout that a worker has reported.
  std::chrono::milliseconds max_stop_timeout() const {
    return max_stop_timeout_;
  }

private:
  struct pick {
    running_attempt attempt;
    bool is_granted = false;
    /// The worker knows the attempt once it has seen this assignment.
    std::optional<uint64_t> assignment{};
  };

  struct entry {
    running_report report;
    std::vector<pick> picks;
  };

  std::map<worker_key, entry> workers_;

  std::chrono::milliseconds max_stop_timeout_{0};
};

} // namespace coppice
