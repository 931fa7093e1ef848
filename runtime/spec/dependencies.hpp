// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <vector>

// Tasks that wait for the ends of other tasks.

namespace coppice {

inline constexpr int max_dependencies = 1'000;

inline int count_dependencies(const proto::TaskSpec& x) {
  return x.after_size() + x.after_any_size() + x.after_failure_size();
}

/// Returns the dependencies of *x*, without their states.
std::vector<proto::Dependency> dependencies_of(const proto::TaskSpec& x);

/// Returns whether a task in *state* satisfies a dependency on it. Part of the
/// replicated state machine: never change it.
bool satisfies(proto::TaskState state, proto::RunIf needs);

/// Returns whether a dependency stays unsatisfied unless somebody retries its
/// task.
bool is_blocked(const proto::Dependency& x);

/// Explains a dependency in one sentence, for `coppice explain`.
std::string describe_dependency(const proto::Dependency& x);

result<> check_dependencies(const proto::TaskSpec& x);

} // namespace coppice
