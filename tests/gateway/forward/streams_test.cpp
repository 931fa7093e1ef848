// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// WebSockets, event streams and long polls.

#include "gateway/upstream/websocket_frames.hpp"
#include "tests/gateway/forward/both_paths.hpp"
#include "tests/support/skip.hpp"

#include <sys/resource.h>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

using open_stream = proxied_process::visit;

const std::string handshake = "Connection: keep-alive, Upgrade\r\n"
                              "Upgrade: websocket\r\n"
                              "Sec-WebSocket-Key: key\r\n\r\n";

/// The response that accepts a WebSocket handshake.
const std::string switching = "HTTP/1.1 101 Switching Protocols\r\n"
                              "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                              "Sec-WebSocket-Accept: proof\r\n\r\n";

/// The WebSocket frame that tells a client that the service restarts.
const std::string restart{forward::restart_frame};

open_stream open_websocket(proxied_process& x) {
  auto ends = x.arrive("GET", handshake);
  ends.app->send(switching);
  CAF_REQUIRE(ends.client->read_head().status == 101);
  return ends;
}

open_stream open_events(proxied_process& x) {
  auto ends = x.arrive("GET", "\r\n");
  ends.app->send("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n"
                 "Transfer-Encoding: chunked\r\n\r\n");
  CAF_REQUIRE(ends.client->read_head().status == 200);
  return ends;
}

bool arrives_unchanged(http_socket& from, http_socket& to,
                       const std::string& bytes) {
  return from.send(bytes) && to.take(bytes.size()) == bytes;
}

} // namespace

CAF_TEST(a WebSocket passes its handshake and what follows it at once) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto [client, app, head] = x.arrive("GET", handshake + "early");
    CAF_CHECK(mentions(head, "connection: Upgrade\r\nupgrade: websocket\r\n"));
    CAF_CHECK(mentions(head, "sec-websocket-key: key\r\n"));
    app->send(switching + "\x81\x02hi");
    auto answer = client->read_head();
    CAF_CHECK_EQUAL(answer.status, 101);
    CAF_CHECK_EQUAL(answer.headers["connection"], "Upgrade");
    CAF_CHECK_EQUAL(answer.headers["upgrade"], "websocket");
    CAF_CHECK_EQUAL(answer.headers["sec-websocket-accept"], "proof");
    CAF_CHECK(!answer.headers.contains("transfer-encoding"));
    CAF_CHECK(client->take(4) == "\x81\x02hi");
    CAF_CHECK(app->take(5) == "early");
  });
}

CAF_TEST(a WebSocket carries much in both directions at a time) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto ends = open_websocket(x);
    std::string payload;
    for (auto i = 0; payload.size() < 8'000'000; ++i)
      payload += std::to_string(i);
    auto up = std::async([&] { return ends.client->send(payload); });
    auto down = std::async([&] { return ends.app->send(payload); });
    CAF_CHECK(ends.client->take(payload.size()) == payload);
    CAF_CHECK(ends.app->take(payload.size()) == payload);
    CAF_CHECK(up.get() && down.get());
  });
}

CAF_TEST(either end closes a WebSocket after its last words) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    for (auto client_ends : {true, false}) {
      auto ends = open_websocket(x);
      auto& leaves = client_ends ? ends.client : ends.app;
      auto& stays = client_ends ? ends.app : ends.client;
      leaves->send("bye");
      leaves.reset();
      CAF_CHECK(stays->take(3) == "bye");
      CAF_CHECK(stays->is_closed());
      x.await_no_requests();
    }
    CAF_CHECK(x.counts().failures == 0u);
  });
}

CAF_TEST(a process may decline a WebSocket) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto ends = x.arrive("GET", handshake);
    ends.app->send(plain("who are you", 403));
    CAF_CHECK(ends.client->read().body == "who are you");
  });
}

CAF_TEST(streams stay open in a silence that ends other requests) {
  on_both_paths([](proxied_process& x) {
    x.set_timeout(3'000);
    x.limits.idle = x.limits.body = x.limits.write = 3s;
    x.begin();
    auto socket = open_websocket(x);
    auto events = open_events(x);
    CAF_CHECK(arrives_unchanged(*socket.client, *socket.app, "before"));
    for (auto i = 0; i < 2; ++i)
      CAF_CHECK(x.arrive("GET", "\r\n").client->read().status == 504);
    CAF_CHECK(arrives_unchanged(*socket.client, *socket.app, "up"));
    CAF_CHECK(arrives_unchanged(*socket.app, *socket.client, "down"));
    events.app->send("3\r\nabc\r\n");
    CAF_CHECK(events.client->read_chunk() == "abc");
  });
}

CAF_TEST(for a client that would not reconnect events are a plain answer) {
  on_both_paths([](proxied_process& x) {
    x.how.clients_reconnect = false;
    x.set_timeout(3'000);
    x.begin();
    auto events = open_events(x);
    *x.what.ends_streams = true;
    CAF_CHECK(events.client->is_closed());
  });
}

CAF_TEST(a process that leaves has its streams ended properly) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto socket = open_websocket(x);
    auto events = open_events(x);
    auto other = x.arrive("GET", "\r\n");
    *x.what.ends_streams = true;
    CAF_CHECK(events.client->ends_properly());
    CAF_CHECK(events.app->is_closed());
    CAF_CHECK(socket.client->take(4) == restart);
    CAF_CHECK(
      arrives_unchanged(*socket.client, *socket.app, "its close frame"));
    socket.app->send("\x81\x04late" + restart);
    CAF_CHECK(socket.client->is_closed());
    other.app->send(plain("in time"));
    CAF_CHECK(other.client->read().body == "in time");
    x.await_no_requests();
    CAF_CHECK(x.counts().failures == 0u);
  });
}

CAF_TEST(the close frame waits for the end of a frame but not for ever) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto quick = open_websocket(x);
    auto stuck = open_websocket(x);
    auto events = open_events(x);
    for (auto* ends : {&quick, &stuck})
      CAF_CHECK(arrives_unchanged(*ends->app, *ends->client, "\x81\x04ha"));
    *x.what.ends_streams = true;
    // A stream that opens afterwards is ended by a later timer tick, so its end
    // proves that the gateway has visited all earlier streams.
    CAF_CHECK(events.client->ends_properly());
    CAF_CHECK(open_events(x).client->ends_properly());
    quick.app->send("lf\x81\x04next");
    CAF_CHECK(quick.client->take(6) == "lf" + restart);
    CAF_CHECK(quick.client->is_closed());
    CAF_CHECK(stuck.client->is_closed());
    x.await_no_requests();
  });
}

CAF_TEST(a gateway that pauses or stops ends its streams properly) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    for (auto stops : {false, true}) {
      auto socket = open_websocket(x);
      auto events = open_events(x);
      auto over
        = std::async([&] { stops ? x.server->stop(60s) : x.server->pause(); });
      CAF_CHECK(events.client->ends_properly());
      CAF_CHECK(socket.client->take(4) == restart);
      socket.client.reset();
      events.client.reset();
      over.get();
      x.await_no_requests();
      x.server->resume();
    }
  });
}

CAF_TEST(a stream ends when the service has lost its place) {
  on_both_paths([](proxied_process& x) {
    x.begin();
    auto socket = open_websocket(x);
    x.place({x.address()}, 1, proto::SERVICE_UNHEALTHY);
    x.counts();
    CAF_CHECK(arrives_unchanged(*socket.app, *socket.client, "\x81\x02hi"));
    x.place({x.address()}, 2);
    CAF_CHECK(socket.client->take(4) == restart);
  });
}

CAF_TEST(a thousand long polls and a thousand WebSockets block nobody) {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  // Each connection has up to three hops, and all six sockets are in this
  // process.
  auto n = std::min<size_t>(1'000, (files.rlim_cur - 200) / 12);
  if (n < 1'000)
    skip_part("the limit of open files allows only " + std::to_string(n)
              + " of the thousand idle connections");
  on_both_paths([n](proxied_process& x) {
    x.limits.connections = 3 * n;
    x.set_timeout(600'000);
    x.begin();
    std::vector<open_stream> idle;
    for (size_t i = 0; i < n; ++i) {
      idle.push_back(x.arrive("GET", "\r\n"));
      idle.push_back(x.arrive("GET", handshake));
      idle.back().app->send(switching);
    }
    auto other = x.arrive("GET", "\r\n");
    other.app->send(plain("served"));
    CAF_CHECK(other.client->read().body == "served");
    CAF_CHECK(x.counts().held == 0u);
    for (auto& ends : idle)
      ends.client.reset();
    x.await_no_requests();
  });
}
