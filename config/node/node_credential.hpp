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

/// Returns whether the node has a credential file, and therefore uses TLS.
bool has_credential(const node_config& x);

/// Returns the names and addresses that the node's certificate needs for HTTPS.
tls::host_list hosts_of(const node_config& x);

/// Checks that a credential for *holder* matches this node's name and role.
result<> check_holder(const node_config& x, const proto::Identity& holder);

/// The users, secrets and TLS keys that a node loads at its start.
struct node_security {
  command_rights commands;
  /// The node's TLS credential; null if the node does not use TLS.
  tls::keyring_ptr keys;
  /// The certificate from `http.certificate`; null if there is none.
  std::shared_ptr<tls::web_certificate> web;
};

/// Reads and checks the files for TLS and secrets, and writes nothing.
/// @returns On failure, a one-line error that says how to fix the files.
result<node_security> load_security(const node_config& x);

/// Adds warnings about a running node's certificate, secrets and credential.
void add_troubles(const node_config& config, const node_security& x,
                  std::vector<std::string>& out);

} // namespace coppice
