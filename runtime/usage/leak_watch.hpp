// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"

#include <chrono>
#include <cstdint>
#include <optional>

namespace coppice {

/// Detects that a command is about to run out of memory: it uses 90 % of its
/// limit, and has grown by 1 % of the limit since it was first seen above 80 %.
/// Pure.
class leak_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Records a measurement.
  /// @returns The evidence of a leak, and again after each further 1 %, because
  ///          a regeneration may fail.
  std::optional<proto::Vital> measured(uint64_t bytes, uint64_t ram,
                                       time_point now);

private:
  /// The first measurement above 80 %, or the last that was evidence, and its
  /// time; 0 while the use is lower.
  uint64_t mark_ = 0;
  time_point marked_at_;
};

} // namespace coppice
