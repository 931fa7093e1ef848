// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

namespace coppice {

/// Returns whether a task stays in this state, unless users retry it.
bool has_ended(proto::TaskState x) noexcept;

/// Returns the state as shown to users: "waiting", "timed out"; "unknown" for a
/// number from a newer peer.
const char* state_name(proto::TaskState x) noexcept;

/// Returns the verb for a sentence that continues with the name of the state: a
/// task *is* running, *has* failed, *was* cancelled.
const char* state_verb(proto::TaskState x) noexcept;

/// Returns whether *x* is FAILED or TIMED_OUT.
constexpr bool has_failed(proto::TaskState x) noexcept {
  return x == proto::FAILED || x == proto::TIMED_OUT;
}

} // namespace coppice
