// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/trigger/schedule.hpp"

#include <cstdint>

// Evaluates the cluster's answers about triggers.

namespace coppice {

/// Returns the schedule of a trigger, with the calendars from the same answer.
result<schedule> schedule_in(const proto::TriggersReply& x,
                             const proto::Schedule& rules);

/// Query for the last firings of a trigger.
struct firing_history {
  schedule times;
  proto::Trigger trigger;
  /// Unix time in seconds; earlier firings do not count.
  int64_t since = 0;
  uint32_t limit = 0;
};

/// Adds the firings that a trigger missed: times without a run.
/// @param out Has the others; holds all of them afterwards, the latest first.
void add_missed(const firing_history& x, int64_t now, proto::FiringsReply& out);

/// Merges the runs of a trigger with the firings that it missed.
/// @param runs The runs, the latest first.
/// @param unstarted Firings that wait, or were given up.
proto::FiringsReply merge_firings(const firing_history& x,
                                  const proto::ListReply& runs, int64_t now,
                                  const proto::FiringsReply& unstarted = {});

} // namespace coppice
