// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/guarded_scribe.hpp"

#include <caf/actor_system.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/doorman_impl.hpp>
#include <caf/make_counted.hpp>
#include <caf/send.hpp>

#include <cstdint>
#include <set>
#include <string>
#include <utility>

namespace coppice::test {

/// A port whose connections are guarded like those of a node.
class guarded_doorman : public caf::io::network::doorman_impl {
public:
  using doorman_impl::doorman_impl;

  bool new_connection() override {
    auto& mx = acceptor_.backend();
    auto fd = acceptor_.accepted_socket();
    auto connection = caf::make_counted<net::guarded_scribe>(
      mx, tls::link{unique_fd{fd}, tls::session{fd}},
      net::frame_guard::side::accepted);
    auto hdl = connection->hdl();
    parent()->add_scribe(std::move(connection));
    return doorman::new_connection(&mx, hdl);
  }
};

/// Publishes *whom* at a port that admits everybody, and ends with *sys*.
/// @returns The port: *port*, or a free one if that is 0.
inline caf::expected<uint16_t> publish(caf::actor_system& sys,
                                       caf::strong_actor_ptr whom,
                                       std::set<std::string> interface,
                                       const std::string& host, uint16_t port) {
  namespace network = caf::io::network;
  auto fd = network::new_tcp_acceptor_impl(port, host.c_str(), true);
  if (!fd)
    return fd.error();
  auto& io = sys.middleman();
  caf::io::doorman_ptr doorman = caf::make_counted<guarded_doorman>(
    static_cast<network::default_multiplexer&>(io.backend()), *fd);
  auto number = doorman->port();
  caf::anon_send(io.named_broker<caf::io::basp_broker>(caf::atom("BASP")),
                 caf::publish_atom::value, std::move(doorman), number,
                 std::move(whom), std::move(interface));
  return number;
}

} // namespace coppice::test
