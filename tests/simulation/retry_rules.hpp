// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/ledger.hpp"

namespace coppice::sim {

/// Checks that an ended command was retried after losses and drains, and after
/// its own failures only if its owner has asked for that.
/// @pre The user has not retried it.
void check_retries(const user_record& user, const proto::Task& task);

/// Checks that an ended task has neither failed nor used a try without a cause.
void check_tries(const ledger& book, const user_record& user,
                 const proto::Task& task);

} // namespace coppice::sim
