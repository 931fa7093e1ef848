// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"

#include <chrono>
#include <cstdint>
#include <optional>

namespace coppice {

/// Tells when a command is about to run out of its memory: it uses nine tenths,
/// and has grown by a hundredth since it was first seen above eight. Pure.
class leak_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Records a measurement.
  /// @returns The evidence, once.
  std::optional<proto::Vital> measured(uint64_t bytes, uint64_t ram,
                                       time_point now);

private:
  /// The first measurement above eight tenths, and its time; 0: it is below.
  uint64_t mark_ = 0;
  time_point marked_at_;

  bool has_found_ = false;
};

} // namespace coppice
