// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node_news.hpp"
#include "runtime/guarded.hpp"

#include <caf/atom.hpp>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace coppice {

/// How commands reach the HTTP API.
struct gateway_contact {
  /// The URLs of gateways, separated by commas; empty if no gateway accepts
  /// task tokens.
  std::string urls;

  /// Path of the file with the certificates of the cluster's CA; empty without
  /// TLS.
  std::string ca_file;
};

struct gateway_finder_options {
  std::shared_ptr<guarded<gateway_contact>> contact;

  /// Name of this machine.
  std::string host;

  std::filesystem::path ca_file;

  /// Returns the CA certificates to write to `ca_file`; null without TLS.
  std::function<std::string()> authorities;
};

using gateway_finder_actor
  = node_listener::extend<caf::reacts_to<caf::tick_atom>>;

struct gateway_finder_state {
  void on_nodes(const node_news& x);

  /// Rewrites `ca_file` if the CA certificates have changed.
  void write_authorities();

  static constexpr const char* name = "gateway_finder";

  gateway_finder_options options;

  /// The API URL of each usable gateway, by node.
  std::map<std::string, std::string> urls;

  /// The certificates that were last written to `ca_file`.
  std::string written;
};

/// The GATEWAY_FINDER of a worker: keeps a `gateway_contact` current.
gateway_finder_actor::behavior_type gateway_finder(
  gateway_finder_actor::stateful_pointer<gateway_finder_state> self,
  gateway_finder_options options);

} // namespace coppice
