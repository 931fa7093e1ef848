// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/trigger_planner.hpp"
#include "runtime/trigger/trigger_answers.hpp"

namespace coppice {

/// Returns the firings of a trigger that have no run because they are waiting
/// or were given up. Firings that were simply missed are left out.
proto::FiringsReply unstarted_firings(const table_view& view,
                                      const trigger_planner& planner,
                                      const firing_history& x, int64_t now);

} // namespace coppice
