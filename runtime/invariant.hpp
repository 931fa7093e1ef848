// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdio>
#include <cstdlib>

namespace coppice {

/// Whether `COPPICE_ASSERT` checks. Test programs turn it on before they start
/// threads, so the simulator checks invariants in the code that users run.
#if defined(COPPICE_SANITIZE_ADDRESS) || defined(COPPICE_SANITIZE_THREAD)
inline bool checks_invariants = true;
#else
inline bool checks_invariants = false;
#endif

[[noreturn, gnu::cold]] inline void
invariant_failed(const char* condition, const char* file, int line) {
  std::fprintf(stderr, "%s:%d: invariant violated: %s\n", file, line,
               condition);
  std::abort();
}

} // namespace coppice

/// Aborts if invariants are checked and *condition* is false. Otherwise the
/// condition is not evaluated. It is for bugs of this program: what comes from
/// a user, a peer or the disk gets an error.
#define COPPICE_ASSERT(condition)                                              \
  (!::coppice::checks_invariants || (condition)                                \
     ? void()                                                                  \
     : ::coppice::invariant_failed(#condition, __FILE__, __LINE__))
