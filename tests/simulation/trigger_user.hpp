// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Applies one trigger, changes it and sends it events at random, and returns
/// when it has removed the trigger.
void act_as_trigger_user(cluster& target, user_record& self);

} // namespace coppice::sim
