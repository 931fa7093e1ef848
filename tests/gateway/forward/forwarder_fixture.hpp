// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/forward/forwarder.hpp"
#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/server.hpp"
#include "tests/support/http_socket.hpp"
#include "tests/support/scripted_server.hpp"

#include <caf/test/unit_test.hpp>

#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace coppice::test {

/// Answers with the request.
inline raw_answer echo(const raw_request& x) {
  auto line = x.head.substr(0, x.head.find(" HTTP/1.1"));
  return {plain(line + ' ' + x.body, 200, "X-Mine: 1\r\n"), false};
}

/// Blocks all requests until it is opened.
struct gate {
  raw_answer operator()(const raw_request&) {
    std::unique_lock guard{mutex};
    changed.wait(guard, [this] { return open; });
    return {plain("late"), false};
  }

  void release() {
    std::lock_guard guard{mutex};
    open = true;
    changed.notify_all();
  }

  std::mutex mutex;
  std::condition_variable changed;
  bool open = false;
};

/// A gateway's server that only forwards to services.
struct forwarder_fixture {
  forwarder_fixture() {
    spec.set_name("svc");
    spec.set_form(proto::PROCESS_SERVICE);
    spec.set_hold_ms(30'000);
    how.until_known = std::chrono::seconds{30};
  }

  void start() {
    forward = std::make_shared<forward::forwarder>(how);
    serve();
  }

  /// Starts the server of the forwarder.
  void serve() {
    http::server_options options;
    options.limits = limits;
    options.beside = forward;
    options.record = record;
    options.plan = [to = forward.get(), whole = limits.body_bytes](auto& head) {
      auto found = forward::find_destination(head, to->routes(), true);
      return found && found->route
               ? std::optional{forward::plan_for(*found->route, whole)}
               : std::nullopt;
    };
    auto x = http::server::start(
      std::move(options), [this, to = forward.get()](auto request, auto reply) {
        if (request.target == "/counts") {
          traffic = to->traffic();
          counting->set_value(to->counts());
          reply->respond({204, {}, {}, {}});
          return;
        }
        to->serve(std::move(request), std::move(reply));
      });
    CAF_REQUIRE(x);
    server = std::move(x.value());
  }

  /// Sets the places of the service.
  void place(const std::vector<std::string>& addresses, uint64_t epoch = 1,
             proto::ServiceStatus status = proto::SERVICE_READY) {
    proto::ServiceRow row;
    for (auto& address : addresses) {
      auto& x = *row.add_places();
      x.set_instance(static_cast<uint32_t>(row.places_size() - 1));
      x.set_epoch(epoch);
      x.set_node("n1");
      x.set_address(address);
      x.set_status(status);
    }
    publish(std::move(row));
  }

  /// Makes *row* the only service, with `spec` as its spec.
  void publish(proto::ServiceRow row) {
    *row.mutable_spec() = spec;
    proto::ServicesReply reply;
    *reply.add_services() = std::move(row);
    forward->set_routes(std::make_shared<forward::route_table>(reply));
  }

  void start(const std::string& address) {
    start();
    place({address});
  }

  http_socket client() {
    return http_socket{server->port()};
  }

  /// Sends a request on its own connection.
  std::future<http_answer>
  later(const std::string& method, const std::string& target,
        const std::string& body = {}, const std::string& headers = {}) {
    return std::async(std::launch::async, [=, this] {
      return client().ask(method, target, body, headers);
    });
  }

  /// Returns the counters of the forwarder, read on its thread.
  forward::forward_counts counts() {
    std::promise<forward::forward_counts> result;
    auto future = result.get_future();
    counting = &result;
    client().ask("GET", "/counts");
    return future.get();
  }

  template <class Predicate>
  void await(Predicate f) {
    auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    while (!f()) {
      CAF_REQUIRE(std::chrono::steady_clock::now() < deadline);
      std::this_thread::sleep_for(std::chrono::milliseconds{2});
    }
  }

  proto::ServiceSpec spec;
  forward::forwarder_options how;
  http::server_limits limits;
  std::promise<forward::forward_counts>* counting = nullptr;
  /// As of the last call of `counts`.
  std::vector<forward::service_traffic> traffic;
  std::function<void(const http::access_entry&)> record;
  std::shared_ptr<forward::forwarder> forward;
  std::unique_ptr<http::server> server;
};

} // namespace coppice::test
