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

/// Calls *f* with each field of *x* that names a dependency.
void for_each_dependency(proto::TaskSpec& x, const auto& f) {
  for (auto* ids :
       {x.mutable_after(), x.mutable_after_any(), x.mutable_after_failure()})
    for (auto& id : *ids)
      f(id);
}

/// Returns whether an encoded spec has dependencies, without decoding it.
bool peek_has_dependencies(std::string_view encoded);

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
