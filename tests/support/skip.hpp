// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>

// A test that this machine cannot run must be reported as skipped, not as
// passed. `scripts/test` lists the reasons.

namespace coppice::test {

/// Whether a test has skipped itself, which changes the exit code.
inline bool has_skipped = false;

/// Reports that a part of this test program is skipped; the rest still runs.
inline void skip_part(const std::string& why) {
  std::fprintf(stderr, "SKIPPED: %s\n", why.c_str());
  has_skipped = true;
}

/// Returns the exit code for CTest. A failure takes precedence over a skip.
inline int verdict(bool has_passed) {
  constexpr int skipped = 77;
  return !has_passed ? 1 : has_skipped ? skipped : 0;
}

/// Exits with the code for a skipped test. Call it before anything is tested.
[[noreturn]] inline void skip_all(const std::string& why) {
  skip_part(why);
  std::_Exit(verdict(true));
}

/// As the first member of a fixture, skips the suite if something is missing.
/// Other suites of the same program still run.
struct requirement {
  requirement(const std::string& what, const std::string& why_missing) {
    if (!why_missing.empty())
      skip_all("this needs " + what + ": " + why_missing);
  }
};

} // namespace coppice::test
