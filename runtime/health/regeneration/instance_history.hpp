// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"

#include <chrono>
#include <cstdint>
#include <vector>

namespace coppice {

/// Uses the past regenerations of one service instance to decide about the next
/// one.
class instance_history {
public:
  using vital_list = google::protobuf::RepeatedPtrField<proto::Vital>;

  /// @param target Names the service and the instance.
  /// @param all All remembered regenerations, in order; must outlive this.
  instance_history(const proto::RegenerationRow& target,
                   const std::vector<proto::RegenerationRow>& all);

  /// Returns whether *epoch* has already been replaced, or a regeneration of
  /// the instance is in progress.
  bool has_dealt_with(uint64_t epoch) const;

  /// Returns the state time from which an urgent regeneration may begin. The
  /// backoff doubles each time that the problem returns at once: up to a minute
  /// if a limit was exceeded, since limits must be enforced, and otherwise up
  /// to *cooldown*.
  int64_t urgent_from_ms(std::chrono::milliseconds cooldown) const;

  /// Returns *xs* with `worn` cleared for memory growth that may only be a
  /// fixed-size heap filling up. That looks like a leak until it stops, so an
  /// instance is occasionally allowed to grow until it is near its limit. An
  /// instance that reports its heap in a gauge is always allowed to.
  vital_list without_doubtful_growth(vital_list xs) const;

private:
  std::vector<const proto::RegenerationRow*> rows_;
};

} // namespace coppice
