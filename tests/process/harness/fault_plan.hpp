// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/harness/trial_options.hpp"

#include <vector>

namespace coppice::trial {

/// What a trial does to the cluster.
enum class fault_kind {
  kill,
  freeze,
  /// A manager loses its data.
  loss,
  partition,
};

struct fault {
  fault_kind kind;
  /// Whether it hits a leader. Otherwise it hits any manager, or a worker.
  bool on_leader = false;
  /// Its index among the faults of its kind.
  int turn = 0;

  friend bool operator==(const fault&, const fault&) = default;
};

/// Returns all faults in order. Those of each kind are spread over the trial,
/// and a third of them hit a leader, where that is possible.
std::vector<fault> plan_faults(const trial_options& x);

} // namespace coppice::trial
