// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <atomic>

namespace coppice {

/// Whether `COPPICE_AUDIT` checks: in test programs, and where the variable
/// `COPPICE_AUDIT` of the environment is 1. Set it before any thread starts.
extern bool audits_invariants;

/// Number of failed checks in this process. Supervisors recover from them, so a
/// test has to look here.
extern std::atomic<int> invariant_violations;

/// Throws `std::logic_error`. Appends its message to the file that the variable
/// `COPPICE_VIOLATIONS` of the environment names, if there is one.
[[noreturn, gnu::cold]] void invariant_failed(const char* condition,
                                              const char* file, int line);

} // namespace coppice

/// Throws if *condition* is false, in every build. That restarts the actor, or
/// stops the replica until it has read its disk again. It is for bugs of this
/// program: what comes from a user, a peer or the disk gets an error.
#define COPPICE_ASSERT(condition)                                              \
  ((condition) ? void()                                                        \
               : ::coppice::invariant_failed(#condition, __FILE__, __LINE__))

/// Like `COPPICE_ASSERT`, but evaluated only under test. It is for what costs
/// too much, and for the state machine, where all replicas would fail alike.
#define COPPICE_AUDIT(condition)                                               \
  (!::coppice::audits_invariants || (condition)                                \
     ? void()                                                                  \
     : ::coppice::invariant_failed(#condition, __FILE__, __LINE__))
