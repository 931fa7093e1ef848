// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/node_prober.hpp"

#include "config/node/values.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <chrono>
#include <system_error>

namespace coppice::net {

namespace {

void dial(caf::event_based_actor*, const std::string& address,
          std::chrono::milliseconds patience,
          const std::function<void(probe_result)>& f) {
  auto where = parse_host_port(address);
  f(where ? tcp_probe(where.value().host, where.value().port, patience)
          : probe_result::unreachable);
}

} // namespace

node_prober thread_prober(caf::actor_system& sys,
                          std::chrono::milliseconds patience) {
  return [&sys, patience](const std::string& address,
                          std::function<void(probe_result)> f) {
    try {
      sys.spawn<caf::detached>(dial, address, patience, f);
    } catch (const std::system_error&) {
      // At the limit of processes.
      f(probe_result::untried);
    }
  };
}

} // namespace coppice::net
