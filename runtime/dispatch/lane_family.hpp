// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/line_place.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace coppice::dispatching {

struct lane;

/// Where a lane is in its family: before its first task, and then by its shape.
using family_place = std::pair<line_cursor, uint32_t>;

/// The ready lanes of one product whose shapes differ only in memory. There may
/// be hundreds, so only the first few are in the waiting line. The dispatcher
/// searches the others for the earliest one that fits.
class lane_family {
public:
  /// Number of lanes that are always in the line.
  static constexpr size_t front_size = 4;

  /// Gives *x* the place of its first queue, or removes it if it has none.
  /// @returns Another lane that has entered or left the front; may be null.
  lane* sort(lane& x);

  bool has_hidden_lanes() const {
    return !back_.empty();
  }

  /// Returns all its ready lanes, those with the least memory first.
  std::span<lane* const> by_memory() const {
    return by_memory_;
  }

  /// Orders the families; 0 until it has a lane.
  uint32_t number = 0;

  /// In this round: the lane that the last search has found, if any, and how
  /// many such lanes could not start although they fit.
  lane* found = nullptr;
  size_t refusals = 0;

private:
  std::map<family_place, lane*> front_;
  std::map<family_place, lane*> back_;
  std::vector<lane*> by_memory_;
};

} // namespace coppice::dispatching
