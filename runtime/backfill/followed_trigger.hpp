// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// The trigger whose times, zone and parameters a backfill uses.
struct followed_trigger {
  proto::Trigger trigger;
  /// The flow has no suitable trigger, so *trigger* is a stand-in that is due
  /// once a day.
  bool is_synthetic = false;
  /// Runs whose keys contain the flow's name count, too. They were started
  /// before the flow had this trigger.
  bool inherits_runs = false;
  /// Other triggers that start the flow on a schedule.
  std::vector<std::string> others;
};

/// Chooses the trigger for a backfill of *flow*: the one that is named, else
/// the flow's own, else the only other one with a schedule.
/// @param triggers Must include all triggers of the flow; see `trigger_in`.
/// @param named Value of `--trigger`; may be empty.
/// @returns `invalid_argument` if the user must choose, or has chosen wrongly.
result<followed_trigger>
choose_trigger(const std::string& flow,
               const std::vector<proto::Trigger>& triggers,
               const std::string& named);

} // namespace coppice
