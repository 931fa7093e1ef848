// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/host/service_desk.hpp"
#include "tests/gateway/forward/forwarder_fixture.hpp"
#include "tests/support/listening_socket.hpp"
#include "tests/tls/tls_fixture.hpp"

namespace coppice::test {

/// A gateway and a node's service listener in front of a service process. The
/// test acts as that process, through a socket.
struct proxied_process : forwarder_fixture {
  /// @param own_node Whether the process is on the gateway's node, so that the
  ///                 gateway connects to it directly.
  explicit proxied_process(bool own_node) {
    if (own_node)
      how.local = services;
    what.epoch = 1;
    what.port = process.port();
  }

  void set_timeout(int64_t ms) {
    spec.set_request_timeout_ms(ms);
    what.request_timeout_ms = ms;
  }

  /// Registers the service and starts the HTTP server of its node.
  void begin() {
    services->put({"svc", 0}, what);
    auto desk = std::make_shared<forward::service_desk>(services);
    http::server_options options;
    options.limits = limits;
    options.plan = forward::service_desk::plan;
    options.beside = desk;
    if (auto keys = how.keys)
      options.security = {[keys] { return keys->get()->for_cluster; }, keys};
    auto x = http::server::start(
      std::move(options), [desk](auto request, auto reply) {
        desk->serve(std::move(request), std::move(reply));
      });
    CAF_REQUIRE(x);
    node = std::move(x.value());
    forward = std::make_shared<forward::forwarder>(how);
    place({address()});
    serve();
  }

  std::string address() const {
    return "127.0.0.1:" + std::to_string(node->port());
  }

  /// Both ends of a request that has reached the process.
  struct visit {
    std::unique_ptr<http_socket> client;
    std::unique_ptr<http_socket> app;
    /// The request line and headers, as the process received them.
    std::string head;
  };

  /// @param rest The bytes of the request after the Host header.
  std::unique_ptr<http_socket> send(const std::string& method,
                                    const std::string& rest) {
    auto c = std::make_unique<http_socket>(server->port());
    c->send(method + " /s/svc/ HTTP/1.1\r\nHost: localhost\r\n" + rest);
    return c;
  }

  /// Sends a request, and waits until it reaches the process.
  visit arrive(const std::string& method, const std::string& rest) {
    auto c = send(method, rest);
    auto [app, head] = process.next_request();
    return {std::move(c), std::move(app), std::move(head)};
  }

  void await_no_requests() {
    await([this] { return what.in_flight->load() == 0; });
  }

  /// Stands in for the process of the service.
  listening_socket process;
  /// The service, as its node knows it.
  local_service what;
  std::shared_ptr<local_services> services = std::make_shared<local_services>();
  std::unique_ptr<http::server> node;
};

/// Runs *f* three times: with the process on the gateway's node, on another
/// node without TLS, and on another node with TLS.
template <class F>
void on_both_paths(F f) {
  for (auto own_node : {true, false}) {
    CAF_MESSAGE((own_node ? "on the own node" : "on another node"));
    proxied_process x{own_node};
    f(x);
  }
  CAF_MESSAGE("on another node, with TLS");
  tls_fixture cluster;
  proxied_process x{false};
  x.how.keys = cluster.keyring_with(cluster.worker);
  f(x);
}

inline bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

} // namespace coppice::test
