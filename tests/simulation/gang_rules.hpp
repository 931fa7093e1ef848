// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/ledger.hpp"

namespace coppice::sim {

/// Checks a rank that starts against those of its attempt that have started.
/// @param input Where it has its input, if any.
void check_rank_start(const ledger& book, const user_record& user, execution& x,
                      const std::filesystem::path& input);

/// Returns whether all ranks of the attempt of *x* have succeeded. An ordinary
/// task has one rank.
bool have_all_ranks_succeeded(const user_record& user, const proto::Task& task,
                              const execution& x);

/// Checks the process *x*, whose result a gang has.
void check_gang_result(const user_record& user, const proto::Task& gang,
                       const execution& x);

} // namespace coppice::sim
