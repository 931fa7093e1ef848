// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Most attempts of a task that are no try because they had made progress, or
/// were regenerated without a user's request. Stored rows depend on it.
inline constexpr uint32_t max_spared_attempts = 100;

/// Most failures of a task that are no try because a disk was full. Stored rows
/// depend on it.
inline constexpr uint32_t max_full_disks = 10;

/// How long a task waits for another node before its last try, or for an absent
/// node that has its outputs. Stored rows depend on it.
inline constexpr std::chrono::milliseconds max_node_rule_wait
  = std::chrono::minutes{15};

/// After this many restarts in a row without progress, `status` names a task.
/// Stored rows depend on it.
inline constexpr uint32_t min_futile_restarts = 3;

/// Returns whether an attempt was stopped only to go on in another one. That is
/// never a try.
inline bool is_move(proto::Reason why) {
  return why == proto::NODE_STOPPED || why == proto::NODE_DRAINED
         || why == proto::TASK_REGENERATED || why == proto::PREEMPTED
         || why == proto::OPTIONS_CHANGED || why == proto::RANK_STOPPED;
}

/// When a failed attempt is followed by another one: a `proto::RetryPolicy`
/// with its gaps filled.
struct retry_rule {
  /// Maximum number of attempts that start, including the first.
  uint32_t attempts = 3;
  /// Pause before the second attempt.
  std::chrono::milliseconds backoff{1'000};
  /// Maximum pause.
  std::chrono::milliseconds max_backoff{60'000};
  /// Error codes after which another attempt is pointless.
  std::vector<std::string> final_errors;

  bool operator==(const retry_rule&) const = default;
};

/// What follows a failed attempt.
struct retry_decision {
  /// Whether there is another attempt.
  bool again;
  /// Pause before it.
  std::chrono::milliseconds delay;
  /// Why there is none: FINAL_ERROR or ATTEMPTS_EXHAUSTED.
  proto::Reason reason;

  bool operator==(const retry_decision&) const = default;
};

/// Returns the pause after the attempt that counts as number *tries*: doubled
/// with each, capped, and shortened by up to half, so that tasks that failed
/// together do not come back together.
///
/// The jitter is a hash of *id* and *tries*, in integers: each replica computes
/// the same, on any machine and in any version.
/// @returns 0 for `tries == 0`: nothing has started, so no pause is needed.
std::chrono::milliseconds backoff(const retry_rule& rule, uint32_t tries,
                                  const task_id& id);

/// Decides what follows a failed attempt of *id*.
/// @param tries Attempts that count, including the failed one if it started.
/// @param error_code `TaskError::code`; empty if there is none.
retry_decision decide_retry(const retry_rule& rule, uint32_t tries,
                            std::string_view error_code, const task_id& id);

} // namespace coppice
