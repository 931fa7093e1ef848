// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/environments/preparation.hpp"
#include "files/file_access.hpp"
#include "runtime/os/command_rights.hpp"
#include "runtime/service/local_services.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// The folders of one instance of a process service. Blocks on the disk.
class instance_folders {
public:
  /// @param homes The folder that contains the folders of all instances.
  instance_folders(const std::filesystem::path& homes, const instance_key& key,
                   const command_rights& rights);

  /// @param needs_data Whether to refuse if `data` does not exist.
  result<> create(bool needs_data) const;

  /// Returns whether `data` has any files; `nullopt` if it cannot be read.
  std::optional<bool> has_data() const;

  /// Fetches the inputs of *spec* into `inputs`.
  result<> fetch(const file_access& how, const proto::ServiceSpec& spec) const;

  /// Builds the instance's environment from its setup file, or fetches its
  /// image.
  result<> prepare(preparation x, const file_access& how) const;

  /// Changes the command *x* to run in the environment that `prepare` has made.
  result<> enter(const proto::ServiceSpec& spec, bool has_amd_gpus,
                 proto::StartCommand& x) const;

  /// Returns a file in `inputs` that the instance has written; empty if there
  /// is none.
  std::string find_modified_input() const;

  /// Records whether the process has started and received its saved state. The
  /// incarnation that adopts the process reads this.
  void set_restored(bool x) const;

  bool is_restored() const;

  /// Removes the instance's folders in the background, except for `data`.
  void remove() const;

  /// Returns COPPICE_DATA, which all instances of the service on this node
  /// share.
  const std::filesystem::path& data() const {
    return data_;
  }

  /// Returns HOME for a member who has no account. It lasts like `data`, but
  /// does not keep the service on this node.
  std::filesystem::path home() const {
    return std::filesystem::path{data_}.replace_extension("home");
  }

  /// Returns the default working folder, which holds the input files.
  std::filesystem::path inputs() const {
    return run_folder_ / "work";
  }

  std::filesystem::path health_log() const {
    return run_folder_ / "health.log";
  }

private:
  instance_key key_;
  std::filesystem::path data_;
  std::filesystem::path run_folder_;
  std::optional<system_user> user_;
};

/// Removes the folders of all instances that are not in *running*, except for
/// their data folders.
void remove_instance_folders(const std::filesystem::path& homes,
                             const std::vector<instance_key>& running);

} // namespace coppice
