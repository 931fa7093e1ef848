// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <string>

namespace coppice::test {

/// Prints the tree and the stacks of this process and its descendants to
/// stderr, to explain a timeout. Only the first call does so, because later
/// timeouts mostly follow from the first.
inline void dump_processes() {
  static std::atomic_flag has_dumped;
  if (has_dumped.test_and_set())
    return;
  std::string script = COPPICE_SOURCE_DIR "/tests/support/process_dump.py";
  auto root = std::to_string(getpid());
  std::array<char*, 3> argv{script.data(), root.data(), nullptr};
  pid_t child = 0;
  if (posix_spawn(&child, argv[0], nullptr, nullptr, argv.data(), environ) == 0)
    waitpid(child, nullptr, 0);
}

} // namespace coppice::test
