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

  /// @param is_last For a checkpoint: its command has ended, so none follows.
  explicit transfer_retries(transfer_kind kind, bool is_last = false)
    : kind_(kind),
      is_last_(is_last) {
    // nop
  }

  /// Records how many bytes are done.
  void progress(uint64_t bytes);

  /// Returns the pause before the next try; `nullopt` if there is none.
  std::optional<std::chrono::seconds> failed(const error& why, time_point now);

  /// Does the same by the real clock, and sleeps for that pause.
  /// @param on_pause Called before it sleeps.
  /// @returns Whether to try again.
  bool pause_after(
    const error& why, const std::function<bool()>& is_cancelled,
    const std::function<void()>& on_pause = [] {});

private:
  transfer_kind kind_;

  bool is_last_;

  uint64_t most_bytes_ = 0;

  /// The first failure since it last got further than ever.
  std::optional<time_point> stuck_since_;

  /// Failures because files changed, or the collector overtook the transfer.
  int races_ = 0;
};

} // namespace coppice
