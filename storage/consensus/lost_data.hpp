// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/peer.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns whether a manager that reports no voters really has no state, as
/// opposed to still starting.
bool has_no_state(const proto::ManagerHello& x);

/// Finds out whether so many managers have come back with empty data folders
/// that the others can never elect a leader.
/// @param managers Hellos of the connected managers, this one included.
/// @returns What happened and what to do; empty if a leader is still possible,
///          or if that is not clear yet.
std::string explain_lost_data(std::vector<proto::ManagerHello> managers);

} // namespace coppice
