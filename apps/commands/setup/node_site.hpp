// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Where `coppice node`, `init` and `join` keep the node of this machine.

#pragma once

#include "config/node/config_text.hpp"
#include "runtime/error.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace coppice {

/// The files of this machine's node.
struct node_site {
  std::filesystem::path config_file;
  /// The data folder for a new config file.
  std::filesystem::path data;
  /// Whether systemd runs the node.
  bool is_service = false;
  /// The contents of *config_file*, if it exists.
  std::optional<node_config> config{};
  /// Whether that file is missing, or is the unedited file of a single node.
  bool is_replaceable = true;
  /// Whether it is the unedited file of a cluster's node.
  bool is_generated = false;
};

/// Returns the site in this user's state folder.
result<node_site> user_site();

/// Returns the site of the systemd service if that is installed, and otherwise
/// the user's.
/// @returns An error if the service is installed and this user is not root.
result<node_site> machine_site();

/// Returns the host name, without the characters that no node name has.
std::string default_node_name();

/// Returns the configuration that the site has after `write_config`.
/// @returns `conflict` with the missing settings if its file was edited.
result<node_config> planned_config(const node_site& site,
                                   const node_outline& x);

/// Writes the site's config file durably, unless it was edited.
result<> write_config(const node_site& site, const node_outline& x);

/// Creates a CA and the credential of the manager *x*, unless it has one.
result<> found_authority(const node_config& x);

} // namespace coppice
