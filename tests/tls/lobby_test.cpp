// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/lobby.hpp"

#include "tests/tls/tls_fixture.hpp"
#include "tls/saved_revocations.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tls_fixture {
  /// Starts a `tls::lobby` on a loopback port, with the credential *own*.
  void open(const tls::credential& own) {
    tls::lobby_options x;
    x.keys = keys = keyring_with(own);
    x.port = unique_fd{::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)};
    address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof(address);
    CAF_REQUIRE(::bind(x.port.get(), socket_address(), size) == 0
                && ::listen(x.port.get(), 16) == 0
                && ::getsockname(x.port.get(), socket_address(), &size) == 0);
    x.on_node = [this](tls::link y) { admitted.push_back(std::move(y)); };
    x.on_client
      = [keep = x.on_node](tls::link y, auto&) { keep(std::move(y)); };
    x.max_unauthenticated = 4;
    x.patience = 10min;
    x.version = "1.2.3";
    lobby.reset();
    lobby = std::move(tls::lobby::open(std::move(x)).value());
  }

  sockaddr* socket_address() {
    return reinterpret_cast<sockaddr*>(&address);
  }

  unique_fd connect() {
    unique_fd fd{::socket(AF_INET, SOCK_STREAM, 0)};
    CAF_REQUIRE(::connect(fd.get(), socket_address(), sizeof(address)) == 0);
    ::fcntl(fd.get(), F_SETFL, O_NONBLOCK);
    return fd;
  }

  result<proto::Greeting> dial(const tls::context& how,
                               std::string_view protocol = tls::node_protocol) {
    auto& fd = dialled.emplace_back(connect());
    tls::session x{how, fd.get(), protocol};
    return tls::greet(x, tls::deadline::clock::now() + 60s);
  }

  result<proto::Greeting> dial(const tls::credential& own,
                               std::string_view protocol = tls::node_protocol) {
    return dial(tls::cluster_context(own), protocol);
  }

  static bool is_hung_up(const unique_fd& fd, int timeout_ms = 60'000) {
    pollfd x{fd.get(), POLLRDHUP, 0};
    return ::poll(&x, 1, timeout_ms) == 1;
  }

  sockaddr_in address{};
  tls::keyring_ptr keys;
  /// The client ends of the connections that the test has opened.
  std::vector<unique_fd> dialled;
  /// The accepted connections. Only the lobby's thread may access them while
  /// the lobby is open.
  std::vector<tls::link> admitted;
  std::unique_ptr<tls::lobby> lobby;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(lobby_tests, fixture)

CAF_TEST(each kind of credential gets to its own protocol only) {
  open(manager);
  CAF_CHECK(dial(worker) && dial(client, tls::client_protocol));
  CAF_CHECK(fails_with(dial(client), "client ann is not for a node"));
  CAF_CHECK(fails_with(dial(worker, tls::client_protocol), "not for a client"));
  CAF_CHECK(
    fails_with(dial(worker, tls::service_protocol), "another protocol"));
  CAF_CHECK(fails_with(dial(worker, "h2"), "another protocol"));
  for (auto protocol : {tls::node_protocol, tls::client_protocol})
    CAF_CHECK(
      fails_with(dial(tls::unverified_context(), protocol), "no credential"));
  lobby.reset();
  CAF_CHECK(admitted.size() == 2u);
}

CAF_TEST(the greeting has the version of the node) {
  open(manager);
  auto greeting = dial(client, tls::client_protocol);
  CAF_CHECK(greeting && greeting.value().version() == "1.2.3");
}

CAF_TEST(mistakes are named at the end that dials) {
  auto expired = signed_by(manager, worker.holder(), -4);
  auto early = signed_by(manager, worker.holder(), 2);
  open(manager);
  for (auto& x : {expired, early})
    CAF_CHECK(fails_with(dial(x), "according to the other end's clock"));
  CAF_CHECK(fails_with(dial(tls::found_cluster("a", {}, after(0)).value()),
                       "different clusters"));
  open(expired);
  CAF_CHECK(fails_with(dial(worker), "the credential of worker w expired at"));
  open(early);
  CAF_CHECK(fails_with(dial(worker), "a clock is wrong"));
  open(client);
  CAF_CHECK(fails_with(dial(worker), "client ann, which is not a node"));
}

CAF_TEST(a revocation ends connections and outlasts the process) {
  open(manager);
  CAF_CHECK(dial(worker) && dial(client, tls::client_protocol));
  CAF_CHECK(keys->revoke(revoking("w", now)) && keys->revoke({}));
  CAF_CHECK(is_hung_up(dialled[0]) && !is_hung_up(dialled[1], 0));
  CAF_CHECK(fails_with(dial(worker), "worker w is revoked"));
  CAF_CHECK(tls::save_revocations(keys->dir(), revoking("w", now), now));
  CAF_CHECK(tls::save_revocations(keys->dir(), {}, now));
  auto again = tls::keyring::open(keys->dir(), false).value();
  CAF_CHECK(is_revoked(again->get()->trust, worker.holder()));
}

CAF_TEST(both CAs work with each other until the replacement is finished) {
  auto next = tls::make_succession(manager, now);
  auto renewed = tls::take_over(manager, next, {}, after(0)).value();
  auto renewed_worker = signed_by(renewed, worker.holder());
  open(manager);
  CAF_CHECK(dial(renewed_worker));
  open(renewed);
  CAF_CHECK(dial(worker) && dial(renewed_worker));
  next.set_is_finished(true);
  CAF_CHECK(keys->replace(*tls::without_former(renewed, next)));
  CAF_CHECK(is_hung_up(dialled[1]) && !is_hung_up(dialled[2], 0));
  CAF_CHECK(!dial(worker) && dial(renewed_worker));
}

CAF_TEST(strangers make room for those who come later) {
  open(manager);
  for (auto i = 0; i < 4; ++i)
    dialled.push_back(connect());
  CAF_CHECK(dial(worker));
  CAF_CHECK(is_hung_up(dialled[0]));
}

CAF_TEST_FIXTURE_SCOPE_END()
