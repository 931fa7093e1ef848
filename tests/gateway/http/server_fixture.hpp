// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/server.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace coppice::test {

/// A server that answers with the request, or keeps it for a later answer.
struct server_fixture {
  server_fixture() {
    options.limits.header_bytes = 4'096;
    options.limits.body_bytes = 100'000;
  }

  ~server_fixture() {
    kept.clear();
  }

  void start() {
    auto x = http::server::start(options, [this](auto request, auto reply) {
      answer(std::move(request), std::move(reply));
    });
    CAF_REQUIRE(x);
    server = std::move(x.value());
  }

  void answer(http::request x, http::exchange_ptr reply) {
    if (x.target == "/keep") {
      std::lock_guard guard{mutex};
      kept.push_back(std::move(reply));
      ++kept_count;
    } else if (x.target == "/which") {
      auto* own = x.at_second_port ? "second" : "first";
      reply->respond(
        {200, "text/plain", {}, x.at_public_port ? "public" : own});
    } else if (x.target == "/drop") {
      // The exchange is dropped.
    } else if (x.target == "/elsewhere") {
      // Another thread answers, but this one drops the exchange last.
      std::thread{[&] {
        reply->respond({200, "text/plain", {}, "there"});
      }}.join();
    } else if (x.target == "/block") {
      // Blocks the whole server.
      ++kept_count;
      go_on.get_future().wait();
      reply->respond({204, {}, {}, {}});
    } else if (x.target == "/throw") {
      throw std::runtime_error("a handler that fails");
    } else if (x.target == "/stream") {
      reply->open({200, "text/plain", {}, {}});
      send_part(std::move(reply), 1);
    } else {
      reply->respond(
        {200, "text/plain", {}, x.method + ' ' + x.target + ' ' + x.body});
    }
  }

  /// Sends three parts, each after the previous one was sent.
  static void send_part(http::exchange_ptr reply, int n) {
    auto* to = reply.get();
    if (n > 3)
      to->close();
    else
      to->send("part " + std::to_string(n) + "\n",
               [reply = std::move(reply), n](bool sent) {
                 if (sent)
                   send_part(reply, n + 1);
               });
  }

  void await_kept(size_t n) {
    while (kept_count < n)
      std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }

  http_socket client() {
    return http_socket{server->port()};
  }

  http::server_options options;
  std::mutex mutex;
  std::vector<http::exchange_ptr> kept;
  std::atomic<size_t> kept_count = 0;
  std::promise<void> go_on;
  std::unique_ptr<http::server> server;
};

inline const std::string get = "GET /a HTTP/1.1\r\nHost: x\r\n\r\n";

} // namespace coppice::test
