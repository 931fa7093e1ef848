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

std::string shard_path(uint32_t rank);

/// Returns the part of a checkpoint that lists the shards which the ranks of
/// the attempt of *x* have written so far.
std::string describe_shards(const user_record& user, const execution& x);

/// Checks that a starting rank has all shards that its *checkpoint* lists, or
/// newer ones, and its own version of the file that all ranks write.
void check_shards(const user_record& user, const execution& x,
                  const std::filesystem::path& folder,
                  const std::string& checkpoint);

/// Returns the sizes of the outputs that the ranks of the attempt of *x* have
/// written, by the paths under which they must be stored.
std::map<std::string, size_t> outputs_of_ranks(const user_record& user,
                                               const proto::Task& gang,
                                               const execution& x);

} // namespace coppice::sim
