// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/ledger.hpp"

#include <vector>

namespace coppice::sim {

// The rules for tasks. docs/internals/simulation.md lists them by number.

/// Checks a command that is about to get its warning signal.
void check_warning(const user_record& user, const execution& x);

/// Checks a command that is stopped at its time limit.
void check_timeout(const user_record& user, const execution& x);

/// Checks that a running command is not past its time limit.
/// @param since Since when its node has been able to act.
void check_running_time(const user_record& user, const execution& x,
                        duration since);

/// Adds the attempts of a user's tasks to the history.
void record_attempts(const user_record& user,
                     const std::vector<proto::Task>& tasks);

/// Compares the ended tasks of a user with what has really run.
void check_tasks(const ledger& book, const user_record& user,
                 const std::vector<proto::Task>& tasks);

} // namespace coppice::sim
