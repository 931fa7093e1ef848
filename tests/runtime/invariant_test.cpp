// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/invariant.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

CAF_TEST(a violated invariant ends a test program) {
  auto child = ::fork();
  if (child == 0) {
    rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    COPPICE_ASSERT(child != 0);
    ::_exit(0);
  }
  auto status = 0;
  CAF_REQUIRE(::waitpid(child, &status, 0) == child);
  CAF_CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

CAF_TEST(a condition costs nothing where invariants are not checked) {
  auto calls = 0;
  auto is_violated = [&] { return ++calls > 0; };
  coppice::checks_invariants = false;
  COPPICE_ASSERT(!is_violated());
  coppice::checks_invariants = true;
  CAF_CHECK_EQUAL(calls, 0);
}
