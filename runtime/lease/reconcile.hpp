// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/attempt_key.hpp"

#include <map>
#include <set>
#include <vector>

namespace coppice {

/// The attempts that are leased to a node, and whether each must be cancelled.
using leased_attempts = std::map<attempt_key, bool>;

/// What to do about the attempts of a node that connects. All lists are
/// ordered; attempts in none of them go on.
struct reconciliation {
  /// Leased but not held: the node never got them, or has dropped them.
  std::vector<attempt_key> missing;
  /// Held but not leased any more: the node must kill them.
  std::vector<attempt_key> obsolete;
  /// Held and leased, but must be stopped.
  std::vector<attempt_key> cancelled;
};

/// Compares what a node holds with what is leased to it.
reconciliation reconcile(const std::set<attempt_key>& held,
                         const leased_attempts& leased);

} // namespace coppice
