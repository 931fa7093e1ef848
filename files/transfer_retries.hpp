// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

namespace coppice {

/// What an attempt moves from or to the store of files.
enum class transfer_kind { inputs, checkpoint, outputs };

/// Decides whether a worker repeats a transfer.
class transfer_retries {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param is_last Whether this is the final checkpoint of a command that has
  ///                ended.
  explicit transfer_retries(transfer_kind kind, bool is_last = false)
    : kind_(kind),
      is_final_checkpoint_(is_last) {
    // nop
  }

  /// Makes a full store a final failure.
  void never_wait_for_space() {
    waits_for_space_ = false;
  }

  /// Records how many bytes are done.
  void progress(uint64_t bytes);

  /// Records a failure, and returns the delay before the next try; `nullopt` to
  /// give up.
  std::optional<std::chrono::seconds> failed(const error& why, time_point now);

  /// Calls `failed` with the current time, and sleeps for the returned delay.
  /// @param on_pause Called before it sleeps.
  /// @returns Whether to try again.
  bool pause_after(
    const error& why, const std::function<bool()>& is_cancelled,
    const std::function<void()>& on_pause = [] {});

private:
  transfer_kind kind_;

  bool is_final_checkpoint_;

  bool waits_for_space_ = true;

  uint64_t max_bytes_done_ = 0;

  /// Time of the first failure since the transfer last made new progress.
  std::optional<time_point> stuck_since_;

  /// Number of failures because files changed, or because the garbage collector
  /// erased objects during the transfer.
  int races_ = 0;
};

} // namespace coppice
