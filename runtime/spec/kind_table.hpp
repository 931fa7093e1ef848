// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/clocks.hpp"
#include "runtime/task/retry_policy.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Known kinds of task, with the defaults of each.
class kind_table {
public:
  // -- modifiers --------------------------------------------------------------

  /// Adds a kind, or replaces what is known about it.
  /// @pre `check_kind` accepts it.
  void add(proto::KindInfo x);

  // -- properties -------------------------------------------------------------

  /// Returns the entry of *name*, or null. Valid until it is added again.
  const proto::KindInfo* find(std::string_view name) const;

  /// Returns the kind of a task, or null. Runs and tasks with a `queue` need no
  /// entry.
  const proto::KindInfo* find(const proto::TaskSpec& spec) const;

  /// Returns the names, sorted.
  std::vector<std::string> names() const;

private:
  std::map<std::string, proto::KindInfo, std::less<>> kinds_;
};

/// Returns the kinds of every worker: checksum, exec, noop, request, sleep.
/// @relates kind_table
kind_table built_in_kinds();

/// Returns the kind of runs of flows, which no worker has.
const proto::KindInfo& kind_of_runs();

/// Returns the kind of the tasks with a `queue`. No worker runs it.
const proto::KindInfo& kind_of_private_queues();

/// Returns the clocks of a task: those of its spec, or those of its kind where
/// the spec has none. Fractions of a millisecond are rounded up, so that a
/// clock that is on never turns off; wild values are clamped to 0 or 10 years.
clocks effective_clocks(const proto::TaskSpec& spec,
                        const proto::KindInfo& kind);

/// Returns the retry rule of a task: that of its spec, or that of its kind
/// where the spec has none. Errors that are final for either are final.
retry_rule effective_retry(const proto::TaskSpec& spec,
                           const proto::KindInfo& kind);

} // namespace coppice
