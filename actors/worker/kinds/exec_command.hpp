// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/gateway_finder.hpp"
#include "actors/worker/task_run.hpp"
#include "proto/api.pb.h"
#include "proto/launcher.pb.h"
#include "runtime/os/command_rights.hpp"

#include <chrono>
#include <filesystem>
#include <string>

// Translates between an attempt of the kind "exec" and the launcher's command.

namespace coppice {

/// Where the other ranks of a gang reach a node.
struct rank_address {
  std::string host = "127.0.0.1";

  /// The network interface that has this address; empty if none has.
  std::string interface{};

  bool is_loopback = true;

  /// On this machine, *host* resolves to no address that others can use.
  bool is_shadowed = false;

  /// The machine's host name does not resolve to *host* here.
  bool has_stray_name = false;
};

/// Settings that all commands of a node share.
struct command_settings {
  /// Where `coppice` in a command finds the cluster (COPPICE_ADDRESS).
  std::string client_address;
  /// Time from SIGTERM to SIGKILL for processes that a command leaves behind.
  std::chrono::milliseconds term_grace{10'000};
  command_rights rights{};
  /// How long a node that stops can wait for a command.
  std::chrono::milliseconds stop_budget = std::chrono::milliseconds::max();
  bool has_amd_gpus = false;
  /// The folder with the small `coppice` for tasks (apps/reporter), and the
  /// path of the node's program. Both are empty in tests.
  std::filesystem::path reporter{};
  std::string program{};
  /// How commands reach the HTTP API; null in tests.
  std::shared_ptr<guarded<gateway_contact>> gateways{};

  rank_address address{};

  /// `client_address` and the other managers, with commas between them; empty
  /// if there are no others.
  std::string all_addresses{};
};

/// The user rights and the task token of one attempt's command.
struct command_identity {
  const command_rights& rights;

  /// The task token (see `CheckTokenRequest`); empty if the command has none.
  const std::string& token;

  /// See `FolderRecord`.
  bool saves_folder = false;
};

/// Returns the task of an attempt; for a rank, its gang.
task_id whole_task_of(const run_start& x);

/// Returns the working directory of the command.
std::filesystem::path working_folder_of(const run_start& x);

/// Creates the folder of an attempt, with its script and its last checkpoint.
/// @returns The request that starts its command, without an id and a note.
result<proto::StartCommand> prepare_command(const run_start& x,
                                            const command_settings& settings,
                                            const command_identity& who);

/// Returns the request that starts a command beside an attempt: in its folder,
/// with its variables, user and container, but without its limits.
result<proto::StartCommand>
prepare_side_command(const run_start& x, const command_settings& settings,
                     const command_identity& who,
                     const proto::ExecOrder& order);

} // namespace coppice
