// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client_dial.hpp"

#include "tests/tls/tls_fixture.hpp"
#include "tls/lobby.hpp"
#include "tls/local_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <future>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// A starting node with TLS. Its port is open, and a client without a
/// credential has found no local socket and has sent its BASP handshake.
struct starting_node : test::tls_fixture {
  starting_node() {
    options.keys = keyring_with(manager);
    options.on_client
      = [this](tls::link x, auto&) { admitted.push_back(std::move(x)); };
    host_port target{"127.0.0.1", open_port()};
    dialling = std::async(std::launch::async, [target] {
      return dial_node({}, target, {60s, 60s});
    });
    pollfd first_bytes{options.port.get(), POLLIN, 0};
    CAF_REQUIRE_EQUAL(::poll(&first_bytes, 1, 60'000), 1);
  }

  /// Opens a port that reports a connection only when bytes have arrived on it.
  uint16_t open_port() {
    options.port = unique_fd{::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)};
    auto fd = options.port.get();
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* raw = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    const int seconds = 60;
    ::setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof(seconds));
    CAF_REQUIRE(::bind(fd, raw, size) == 0 && ::listen(fd, 16) == 0
                && ::getsockname(fd, raw, &size) == 0);
    return ntohs(address.sin_port);
  }

  void open_local_socket() {
    auto name = tls::socket_beside(options.port.get());
    options.local.push_back(std::move(tls::listen_locally(name).value()));
  }

  /// Lets the node answer, and returns the client's result.
  result<std::unique_ptr<client_link>> serve() {
    auto lobby = tls::lobby::open(std::move(options));
    CAF_REQUIRE(lobby);
    return dialling.get();
  }

  tls::lobby_options options;
  std::vector<tls::link> admitted;
  std::future<result<std::unique_ptr<client_link>>> dialling;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(client_dial_tests, starting_node)

CAF_TEST(a client uses a local socket that opens after the port) {
  open_local_socket();
  CAF_CHECK(serve());
  CAF_CHECK_EQUAL(admitted.size(), 1u);
}

CAF_TEST(without a local socket the client is told to get a credential) {
  CAF_CHECK(fails_with(serve(), "there is no credential here"));
  CAF_CHECK(admitted.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
