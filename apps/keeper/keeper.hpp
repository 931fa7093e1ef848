// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/keeper/succession.hpp"
#include "config/node/node_config.hpp"
#include "proto/command.pb.h"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// The process name of a node.
inline constexpr const char* node_process_name = "coppice-node";

/// What the keeper passes to each incarnation of the node.
struct node_environment {
  /// One end of a stream socket pair; the launcher has the other end and speaks
  /// proto/launcher.proto. End of file means that the launcher died; the keeper
  /// then kills the node.
  int launcher = -1;
  /// The node writes one byte to it when it is ready to serve.
  int ready = -1;
  /// Listening socket for the clients of a gateway; -1 if the node is none.
  /// Once the node closes it, connections wait for the next incarnation.
  int http = -1;
  /// Higher than in every earlier start on this data folder.
  uint64_t incarnation = 0;
  /// SIGTERM to it stops the node for good.
  pid_t keeper = 0;
  /// Number of times that this keeper has restarted the node, and the reason
  /// for the last restart, shown to users.
  uint32_t restarts = 0;
  std::string last_end{};
  /// A problem that the node has from the start, shown to users; empty: none.
  std::string trouble{};
  /// Like *http*, for `http.public`.
  int http_public = -1;

  /// See `crash_log`.
  std::vector<proto::CodeFault> crashes{};
};

/// Start options of a keeper.
struct keeper_start {
  /// Listening socket for the clients of a gateway; invalid if the node is
  /// none. It stays open between incarnations, so that connections wait, and is
  /// closed when the node is told to stop.
  unique_fd http{};
  /// The same for `http.public`.
  unique_fd http_public{};
  /// The lock of the data folder, if this process already holds it.
  unique_fd lock{};
  /// See `node_environment`.
  uint32_t restarts = 0;
  std::string last_end{};
  /// Replaces this process with the program on disk when the node is
  /// regenerated; returns why that failed. Null: the same program continues.
  std::function<error(keeper_estate)> hand_over{};
  /// Tells whether the program that follows then can adopt commands.
  std::function<bool()> next_adopts{};
  /// See `keeper_estate`.
  pid_t launcher = -1;
  unique_fd launcher_line{};
};

/// Keeps a node running on the data folder of *config* until it is told to
/// stop, or gives up.
///
/// Takes the lock of the data folder. For each incarnation it forks a node
/// process, which calls *run_node*; `restart_backoff` judges the result as an
/// exit code. The next incarnation starts once no process of the last one is
/// alive, except for commands that the launcher keeps for it, and processes
/// that do not end within the `cleanup_timeouts`. On SIGTERM, SIGINT and SIGHUP
/// it stops the node with SIGTERM.
/// @param config The checked configuration.
/// @param run_node The node. It may start threads and need not return: it dies
///                 with the keeper.
/// @returns The exit code of the program: 0 after a clean stop; 2 if the data
///          folder cannot be used, or if the node ended with 2 and was never
///          ready; 1 if the keeper gave up or had to kill the node.
/// @pre The process has one thread, no children but a launcher, and ends after
/// this call.
int run_keeper(const node_config& config, keeper_start start,
               const std::function<int(const node_environment&)>& run_node);

} // namespace coppice
