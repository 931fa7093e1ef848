// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/calendar/time_zones.hpp"

#include <cstdint>

namespace coppice {

/// Returns whether the last run of a trigger failed, timed out or was missed.
bool needs_attention(const proto::LastRun& x);

/// Returns the warning for such a run, with times in the trigger's time zone.
/// @param now Unix time in seconds.
/// @pre `needs_attention(x)`
proto::Concern concern_of(const proto::LastRun& x, const time_zone& zone,
                          int64_t now);

/// Returns whether a trigger has skipped every firing for an hour, and at least
/// three.
bool skips_for_long(const proto::SkippedFirings& x);

/// Returns the notice for a trigger that `skips_for_long`.
proto::Concern concern_of_skips(const proto::LastRun& x);

} // namespace coppice
