// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/secret_store.hpp"
#include "runtime/os/uid_range.hpp"
#include "runtime/spec/secret_names.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// Which user a node's commands run as, and which secrets they can read.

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

/// The user that a command runs as, and its access to secrets.
struct command_rights {
  /// The account to run as; absent for the node's own user.
  std::optional<system_user> user{};

  secret_store_ptr secrets{};

  /// `worker.pass_env`: the node's variables that a command of *user* inherits,
  /// in addition to a fixed list.
  std::vector<std::string> passed_variables{};

  // -- for `rights_for` -------------------------------------------------------

  /// `worker.run_as_owner` and `worker.member_uids`.
  bool uses_accounts = false;
  uid_range member_uids{};

  /// `worker.member_processes`.
  uint64_t member_processes = 0;

  /// Folders that no command may be able to enter.
  std::vector<std::filesystem::path> closed_folders{};

  // -- from `rights_for` ------------------------------------------------------

  /// The command's product. Its secrets take precedence over shared ones.
  std::string product{};

  /// See `RunAs`. A member gets only the secrets of *product*.
  uint32_t member = 0;

  /// Whether *user* is used only for the commands of one person.
  bool is_apart = false;

  /// Returns the text of a secret.
  result<std::string> secret(const std::string& name) const;
};

/// Returns the rights of one task or service. May block on a directory service.
/// @param node The node's default rights.
/// @returns An error if the owner's uid is missing, or is not safe to use.
result<command_rights> rights_for(command_rights node, const proto::RunAs& who,
                                  std::string product);

/// While this object exists, the calling thread accesses files with the
/// permissions of *user*. Does nothing unless the process runs as root. May be
/// nested.
class acting_as {
public:
  /// @param user Absent: root.
  explicit acting_as(const std::optional<system_user>& user);

  ~acting_as();

  acting_as(const acting_as&) = delete;

  acting_as& operator=(const acting_as&) = delete;

private:
  std::optional<proto::CommandUser> before_;
};

/// Sets the user of a command, that user's limits and what it sees of the node,
/// and adds the secrets *wanted* to its environment.
/// @returns An error that names a secret that cannot be read.
result<> add_rights(const command_rights& rights, const secret_list& wanted,
                    proto::StartCommand& to);

} // namespace coppice
