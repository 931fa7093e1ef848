// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node_network.hpp"
#include "tests/simulation/os/fibers.hpp"

#include <caf/io/scribe.hpp>

#include <map>
#include <memory>
#include <vector>

namespace coppice::sim {

class network_port;

struct byte_stream;

/// Connections in memory, which carry CAF's real protocol. A host is identified
/// by the number of its port.
class network {
public:
  /// Holds back all packets in one direction. As with TCP, they arrive
  /// afterwards unless the receiver has given up.
  void cut(uint16_t from, uint16_t to, duration time);

  /// Breaks the connections of a host, and loses what is in transit.
  void reset(uint16_t host);

  /// Closes the port and the connections of a process that has ended.
  void close(uint16_t host);

  /// Returns when packets pass again; a past time if they do.
  duration cut_until(uint16_t from, uint16_t to) {
    return cuts_[{from, to}];
  }

  duration draw_latency() const {
    return between(50us, max_latency_);
  }

private:
  friend network_port;

  duration max_latency_ = percent(70) ? 2ms : 20ms;
  std::map<std::pair<uint16_t, uint16_t>, duration> cuts_;
  std::map<uint16_t, network_port*> listeners_;
  std::vector<std::shared_ptr<byte_stream>> streams_;
};

/// Connects the actor system of the current process to a `network`.
class network_port : public node_network {
public:
  network_port(network& net, caf::actor_system& sys, uint16_t host)
    : net_(net),
      sys_(sys),
      host_(host) {}

  void listen(caf::strong_actor_ptr whom,
              std::set<std::string> interface) override;

  caf::io::middleman_actor
  make_dialler(std::chrono::milliseconds deadline) override;

  net::node_prober make_prober() override;

  /// Blocks for at most about *timeout*.
  caf::expected<caf::io::scribe_ptr> dial(uint16_t to, duration timeout);

private:
  net::probe_result probe(uint16_t to, duration timeout);

  caf::actor broker() const;

  network& net_;
  caf::actor_system& sys_;
  uint16_t host_;
  caf::strong_actor_ptr published_;
  std::set<std::string> interface_;
};

} // namespace coppice::sim
