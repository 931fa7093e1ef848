// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

// When its node is regenerated, a keeper replaces itself with the program that
// is on disk at that time, which reads the configuration again.

namespace coppice {

/// What a keeper passes on to its successor.
struct keeper_estate {
  /// Descriptors of the lock of the data folder and of the listening socket of
  /// a gateway; -1: none.
  int lock = -1;
  int http = -1;
  /// A launcher that keeps commands, and the socket to it; -1: none.
  pid_t launcher = -1;
  int launcher_line = -1;
  /// See `node_environment`.
  uint32_t restarts = 0;
  std::string last_end{};
  /// Descriptor of the socket for `http.public`; -1: none.
  int http_public = -1;
  /// Version and configuration of the former program.
  std::string version{};
  std::map<std::string, std::string> settings{};
};

/// How this program was started.
struct program_call {
  /// Where to look for it again: a package may replace it in the meantime.
  std::string path;
  /// Everything after `coppice node`.
  std::vector<std::string> args;
};

/// Returns the path of the program that was called as *name*.
std::string find_program(const std::string& name);

/// Replaces this process with the program of *x*, if `coppice node --check`
/// confirms that it can run a node with these arguments. The check inherits the
/// same estate.
/// @returns The reason why not.
error hand_over(const program_call& x, const keeper_estate& estate);

/// Returns whether commands would survive a `hand_over`: the program of *x*
/// adopts them, or it cannot run, so that this one stays. Blocks for up to 20
/// s, and may be called in a process with threads.
bool next_program_adopts(const program_call& x);

/// Returns the launcher that another program has left as a child of this
/// process; -1 if there is none.
pid_t inherited_launcher();

/// Takes over what another program has left in this process, if any.
std::optional<keeper_estate> inherit();

/// Checks whether a node can change from *before* to *now* without a stop.
/// @returns The option that prevents it, or `nullopt`.
std::optional<std::string> obstacle(const keeper_estate& before,
                                    const keeper_estate& now);

/// Lists the changes in lines shown to users: "worker.slots = 8 (was 4)".
std::vector<std::string> news_since(const keeper_estate& before,
                                    const keeper_estate& now);

} // namespace coppice
