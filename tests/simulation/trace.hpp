// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>

namespace coppice::sim {

// What has happened in one run, and how the run ends.

/// The subject of events that concern everybody, such as faults. Other subjects
/// are the numbers of users.
inline constexpr uint32_t whole_cluster = 0;

/// Also collects the log lines of all nodes. With `COPPICE_TRACE` set to a log
/// level, everything is printed as it happens.
/// @param report_fd Where `pass` writes.
void begin_trace(int report_fd);

void record(uint32_t subject, const std::string& text);

/// Notes that a run has covered an option, a reason, a fault or a rare case.
void cover(const std::string& what);

/// Prints the faults and the history of *subject*, and exits.
/// @param rule Its number in docs/internals/simulation.md.
[[noreturn]] void fail(int rule, uint32_t subject, const std::string& why);

inline void require(bool holds, int rule, uint32_t subject,
                    const std::string& why) {
  if (!holds)
    fail(rule, subject, why);
}

/// Reports a hash of all events and what was covered, one line each, and exits.
[[noreturn]] void pass();

/// Records that a user kills actors of *node*.
void expect_killed_actors(const std::string& node);

/// Returns whether *text* reports a failure of this process that such a kill
/// has caused.
bool follows_from_kill(const std::string& text);

} // namespace coppice::sim
