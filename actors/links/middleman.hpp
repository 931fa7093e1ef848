// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/keyring.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/io/middleman_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

/// Workarounds for CAF 0.17's networking.
namespace coppice::net {

/// How each end notices that the other one is gone. Must be the same on all
/// nodes: CAF judges the peer's heartbeats by its own limits.
struct liveness {
  std::chrono::milliseconds heartbeat{500};
  std::chrono::milliseconds timeout{3'000};
};

/// Sets what every process that talks to nodes needs: heartbeats, the protocol
/// version, and a limit that keeps one connection from starving the others.
void configure(caf::actor_system_config& cfg, liveness x);

/// Whether and how a middleman uses TLS.
struct dial_security {
  /// Null for none.
  tls::keyring_ptr keys{};
  /// Told of refusals by either end, on any thread; may be null.
  std::function<void(const std::string& address, const std::string& why)>
    complain{};
  /// Whether a node without TLS may belong to any account of this machine.
  bool is_insecure = false;
};

/// Starts a middleman that gives up dialling after *deadline*. Its connections
/// survive garbage and are not mistaken for each other.
///
/// CAF's own middleman blocks while it dials, for minutes if nothing answers,
/// and serves nobody else. A single bad header stalls or ends its process (see
/// `frame_guard`), and late cleanup after a closed connection may hit the next
/// one. This middleman shares the connections of CAF's own. End it with
/// `caf::exit_reason::kill` before the actor system ends.
/// @pre The module `caf::io::middleman` is loaded.
caf::io::middleman_actor spawn_middleman(caf::actor_system& sys,
                                         std::chrono::milliseconds deadline,
                                         dial_security security = {});

/// Hands an accepted connection to CAF, as if *whom* were published at *port*.
/// It is guarded like those of `spawn_middleman`. Any thread.
void adopt(caf::actor_system& sys, tls::link line, uint16_t port,
           const caf::strong_actor_ptr& whom,
           const std::set<std::string>& interface);

} // namespace coppice::net
