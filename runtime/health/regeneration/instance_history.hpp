// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"

#include <chrono>
#include <cstdint>
#include <vector>

namespace coppice {

/// What the past regenerations of one instance of a service say about the next.
class instance_history {
public:
  using vital_list = google::protobuf::RepeatedPtrField<proto::Vital>;

  /// @param target Names the service and the instance.
  /// @param all All remembered regenerations, in order; must outlive this.
  instance_history(const proto::RegenerationRow& target,
                   const std::vector<proto::RegenerationRow>& all);

  /// Returns whether this epoch has been replaced, or one is being replaced.
  bool has_dealt_with(uint64_t epoch) const;

  /// Returns the state time from which an urgent regeneration may begin. The
  /// pause doubles while the trouble returns at once: up to a minute for a
  /// limit, which must hold, and otherwise up to *cooldown*.
  int64_t urgent_from_ms(std::chrono::milliseconds cooldown) const;

  /// Returns *xs* without the verdict on memory that may be a heap of a fixed
  /// size that fills. It looks like a leak until it stops, so now and then an
  /// instance may grow until it is near its limit. One that reports its heap in
  /// a gauge always may.
  vital_list without_doubtful_growth(vital_list xs) const;

private:
  std::vector<const proto::RegenerationRow*> rows_;
};

} // namespace coppice
