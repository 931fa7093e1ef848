// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/task_generator.hpp"

namespace coppice::sim {

/// Submits one task, interferes with it at random, and returns when it has
/// ended.
void act_as_user(cluster& target, task_generator& generator, user_record& self);

} // namespace coppice::sim
