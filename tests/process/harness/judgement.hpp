// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"
#include "tests/process/harness/history.hpp"
#include "tests/process/harness/journal.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace coppice::trial {

/// Compares a task that ended with what was acknowledged about it.
/// @returns the fault: a wrong state, or a success that is not the last attempt
///          or not the only one; empty if there is none.
std::string fault_of(const proto::Task& x, fate expected);

/// Compares a task that succeeded with what really happened.
/// @returns the fault; empty if there is none.
std::string fault_of(const proto::Task& x, const journal& seen);

struct verdict {
  int cancelled = 0;
  int retried = 0;
  /// Number of late results that were refused.
  uint64_t fenced = 0;
  std::vector<std::string> faults;
};

/// Compares the history of one client with the final tables.
/// @param said What was acknowledged. Nobody else used the cluster.
/// @param journal_file Read when all tasks have ended.
verdict judge(client& c, const history& said,
              const std::filesystem::path& journal_file);

} // namespace coppice::trial
