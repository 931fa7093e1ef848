// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"
#include "runtime/os/command_rights.hpp"
#include "tls/keyring.hpp"
#include "tls/renewal.hpp"
#include "tls/web_certificate.hpp"

#include <filesystem>
#include <memory>

// What the configuration of a node means for TLS.

namespace coppice {

std::filesystem::path credential_file_of(const node_config& x);

/// Returns whether the node uses TLS: it does if it has that file.
bool has_credential(const node_config& x);

/// Returns the names and addresses that its certificate must have for HTTPS.
tls::host_list hosts_of(const node_config& x);

/// Checks that a credential for *holder* is one for this node.
result<> check_holder(const node_config& x, const proto::Identity& holder);

struct node_security {
  command_rights commands;
  /// Either may be null.
  tls::keyring_ptr keys;
  std::shared_ptr<tls::web_certificate> web;
};

/// Reads and checks the files for TLS and secrets, and writes nothing.
/// @returns One line that says what to do about them.
result<node_security> load_security(const node_config& x);

/// Adds what users should know of these files while the node runs.
void add_troubles(const node_config& config, const node_security& x,
                  std::vector<std::string>& out);

} // namespace coppice
