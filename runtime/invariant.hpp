// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <atomic>

namespace coppice {

/// Whether `COPPICE_AUDIT` is enabled: true in test programs, and if the
/// environment variable `COPPICE_AUDIT` is 1. Set it before any thread starts.
extern bool audits_invariants;

/// Number of failed invariant checks in this process. Supervisors recover from
/// such failures, so tests must read this counter to notice them.
extern std::atomic<int> invariant_violations;

/// Throws `std::logic_error`. Appends its message to the file that the variable
/// `COPPICE_VIOLATIONS` of the environment names, if there is one.
[[noreturn, gnu::cold]] void invariant_failed(const char* condition,
                                              const char* file, int line);

} // namespace coppice

/// Throws if *condition* is false, in every build. That restarts the actor, or
/// stops the replica until it has reloaded its state from disk. Use it for bugs
/// in Coppice; bad input from a user, a peer or the disk must return an error.
#define COPPICE_ASSERT(condition)                                              \
  ((condition) ? void()                                                        \
               : ::coppice::invariant_failed(#condition, __FILE__, __LINE__))

/// Like `COPPICE_ASSERT`, but evaluated only under test. Use it for expensive
/// checks, and in the state machine, where a failure would stop all replicas.
#define COPPICE_AUDIT(condition)                                               \
  (!::coppice::audits_invariants || (condition)                                \
     ? void()                                                                  \
     : ::coppice::invariant_failed(#condition, __FILE__, __LINE__))
