// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/secret_store.hpp"
#include "runtime/spec/secret_names.hpp"

#include <filesystem>
#include <optional>
#include <string>

// As whom the commands of a node run, and which secrets they can get.

namespace coppice {

/// An account of this machine.
struct system_user {
  std::string name;
  std::string home;
  proto::CommandUser ids;
};

/// @returns `not_found`
result<system_user> find_user(const std::string& name);

/// Returns whether the modes of *dir* and its parents let *user* into it. False
/// if it does not exist.
bool can_enter(const system_user& user, const std::filesystem::path& dir);

struct command_rights {
  /// Absent: the user of the node.
  std::optional<system_user> user{};
  secret_store_ptr secrets{};
};

/// Sets the user of a command, and adds the secrets *wanted* to its
/// environment.
/// @returns An error that names a secret that cannot be read.
result<> add_rights(const command_rights& rights, const secret_list& wanted,
                    proto::StartCommand& to);

} // namespace coppice
