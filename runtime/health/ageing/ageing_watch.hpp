// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"
#include "runtime/health/ageing/growth.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>

namespace coppice {

/// One measurement of a process.
struct vital_measure {
  /// See proto::Vital.
  std::string name;
  std::string unit;
  double value = 0;
  /// Value at which it runs out; 0 if there is none, and then it is only shown.
  double limit = 0;
  /// See ageing_sample.
  double load = 0;
  /// What is left of a limit that others share.
  double available = std::numeric_limits<double>::infinity();
  /// See proto::Vital.
  double initial = 0;
  bool is_gauge = false;
};

/// When something counts as worn.
struct ageing_limits {
  growth_limits growth;
  /// Share of a limit at which it counts as reached.
  double full = 0.95;
  /// Measurements in a row that must reach it.
  uint32_t lasts = 5;
};

/// Watches one process for wear: growth that ends at a limit, and limits that
/// are reached. Pure: each measurement carries its time.
class ageing_watch {
public:
  using seconds = growth_limits::seconds;

  explicit ageing_watch(const ageing_limits& limits = {}) : limits_(limits) {
    // nop
  }

  /// Adds measurements.
  /// @param at Time since the process started; never goes back.
  void add(seconds at, std::span<const vital_measure> xs);

  /// Appends the last measurements, and which of them show wear.
  void describe(google::protobuf::RepeatedPtrField<proto::Vital>& out) const;

private:
  struct series {
    explicit series(const growth_limits& limits) : finder(limits) {
      // nop
    }

    vital_measure last;
    growth_finder finder;
    std::optional<growth> wear;
    /// Number of measurements in a row at the limit.
    uint32_t full = 0;
  };

  ageing_limits limits_;

  /// Series by the name of what is measured.
  std::map<std::string, series, std::less<>> all_;
};

} // namespace coppice
