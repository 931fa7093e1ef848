// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "proto/task.pb.h"

#include <chrono>
#include <string>
#include <string_view>

namespace coppice {

/// Effective settings of the three clocks of a long task. Zero turns a clock
/// off; values are never negative.
struct clocks {
  /// Time from the first lease to the end, over all attempts.
  std::chrono::milliseconds total{0};
  /// Maximum silence of the worker. The lease is the lower bound: if this is
  /// off, the lease alone decides.
  std::chrono::milliseconds no_answer{0};
  /// Maximum time without progress while the worker answers.
  std::chrono::milliseconds stall{0};
  /// Whether the silence may last longer while work is at stake: see
  /// `patience_for`.
  bool is_patient = false;
  /// Time that it has to stop, if its spec says so.
  std::chrono::milliseconds stop{0};
  /// Running time of one attempt.
  std::chrono::milliseconds attempt{0};
  /// Running time after which its command gets *warn_signal*, if that is set.
  std::chrono::milliseconds warn_after{0};
  std::string warn_signal{};

  bool operator==(const clocks&) const = default;
};

/// Returns the clocks that a worker enforces.
/// @relates clocks
proto::TimeLimit time_limit_of(const clocks& x);

/// Error code of an attempt that has run for longer than `clocks::attempt`.
inline constexpr auto attempt_timeout_code = "attempt_timeout";

/// Explains to users which clock ran out, how long it was, and what sets it.
/// @param why `TOTAL_TIMEOUT`, `ATTEMPT_TIMEOUT` or `STALLED`.
/// @relates clocks
std::string describe_timeout(proto::Reason why, const clocks& x);

/// Explains to users that a worker or client was silent for too long.
/// @param who Worker or client, with its name.
/// @param patience Maximum silence.
std::string describe_silence(std::string_view who,
                             std::chrono::milliseconds patience,
                             const clocks& limits = {});

} // namespace coppice
