// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/gateway/forward/forwarder_fixture.hpp"

#include <algorithm>
#include <list>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// Begins an answer below `/endless`, and never continues it.
raw_answer begin_only(const raw_request& x) {
  if (x.head.starts_with("GET /endless"))
    return {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
            "3\r\nabc\r\n",
            false};
  return {plain("x"), false};
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(forwarder_tests, forwarder_fixture)

CAF_TEST(requests go to the service over one connection) {
  scripted_server up{echo};
  start(up.address());
  auto c = client();
  for (auto i = 0; i < 20; ++i) {
    auto x = c.ask("POST", "/s/svc/x?y=1", "body");
    CAF_CHECK_EQUAL(x.status, 200);
    CAF_CHECK_EQUAL(x.body, "POST /x?y=1 body");
  }
  CAF_CHECK_EQUAL(up.connections(), 1u);
}

CAF_TEST(routes that come before the server count) {
  scripted_server up{echo};
  forward = std::make_shared<forward::forwarder>(how);
  place({up.address()});
  serve();
  CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/x").status, 200);
}

CAF_TEST(a service that is not there is not found) {
  start();
  place({});
  CAF_CHECK_EQUAL(client().ask("GET", "/s/other/").status, 404);
  CAF_CHECK_EQUAL(client().ask("GET", "/s//").status, 400);
}

CAF_TEST(a service is told the id of a request) {
  std::mutex mutex;
  std::vector<std::string> ids;
  scripted_server up{[&](const raw_request& x) {
    std::lock_guard guard{mutex};
    ids.push_back(x.header("idempotency-key"));
    return raw_answer{plain("x"), false};
  }};
  start(up.address());
  auto c = client();
  c.ask("GET", "/s/svc/");
  c.ask("GET", "/s/svc/");
  c.ask("GET", "/s/svc/", {}, "Idempotency-Key: mine\r\n");
  CAF_REQUIRE_EQUAL(ids.size(), 3u);
  CAF_CHECK_EQUAL(ids[0].size(), 32u);
  CAF_CHECK_NOT_EQUAL(ids[0], ids[1]);
  CAF_CHECK_EQUAL(ids[2], "mine");
}

CAF_TEST(internal headers stay inside) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{plain("x", 200,
                            "Coppice-Secret: 1\r\nConnection: X-One\r\n"
                            "X-One: 1\r\nX-Two: 2\r\nDate: D\r\n"),
                      false};
  }};
  start(up.address());
  auto x = client().ask("GET", "/s/svc/");
  CAF_CHECK_EQUAL(x.status, 200);
  CAF_CHECK(!x.headers.contains("coppice-secret"));
  CAF_CHECK(!x.headers.contains("x-one"));
  CAF_CHECK_EQUAL(x.headers["x-two"], "2");
  CAF_CHECK_EQUAL(x.headers["date"], "D");
}

CAF_TEST(answers in chunks go on in parts) {
  std::string big(300'000, 'b');
  scripted_server up{[&](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                      "3\r\nabc\r\n493e0\r\n"
                        + big + "\r\n0\r\n\r\n",
                      false};
  }};
  start(up.address());
  auto c = client();
  for (auto i = 0; i < 3; ++i) {
    auto x = c.ask("GET", "/s/svc/");
    CAF_CHECK_EQUAL(x.status, 200);
    CAF_CHECK(x.body == "abc" + big);
  }
  CAF_CHECK_EQUAL(up.connections(), 1u);
}

CAF_TEST(answers that do not end keep nobody from the service) {
  scripted_server up{begin_only};
  spec.set_hold_ms(1'000);
  spec.set_max_pending(8);
  start(up.address());
  std::list<http_socket> all;
  for (size_t i = 0; i < spec.max_pending(); ++i) {
    auto& c = all.emplace_back(server->port());
    c.send("GET /s/svc/endless HTTP/1.1\r\nHost: localhost\r\n\r\n");
    CAF_CHECK_EQUAL(c.read_head().status, 200);
  }
  CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/").status, 200);
}

CAF_TEST(large answers keep their length) {
  std::string big(5'000'000, 'b');
  scripted_server up{
    [&](const raw_request&) { return raw_answer{plain(big), false}; }};
  start(up.address());
  auto c = client();
  for (auto i = 0; i < 2; ++i) {
    auto x = c.ask("GET", "/s/svc/");
    CAF_CHECK_EQUAL(x.headers["content-length"], "5000000");
    CAF_CHECK(x.body == big);
  }
}

CAF_TEST(an answer may end with its connection) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\n\r\nuntil the end", true};
  }};
  start(up.address());
  auto c = client();
  CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/").body, "until the end");
  CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/").body, "until the end");
  CAF_CHECK_EQUAL(up.connections(), 2u);
}

CAF_TEST(answers without a body have none) {
  scripted_server up{[](const raw_request& x) {
    if (x.head.starts_with("HEAD"))
      return raw_answer{"HTTP/1.1 200 OK\r\nContent-Length: 77\r\n\r\n", false};
    if (x.head.starts_with("GET /304"))
      return raw_answer{"HTTP/1.1 304 Not Modified\r\nETag: x\r\n\r\n", false};
    return raw_answer{"HTTP/1.1 204 No Content\r\n\r\n", false};
  }};
  start(up.address());
  auto c = client();
  auto x = c.ask("HEAD", "/s/svc/");
  CAF_CHECK_EQUAL(x.status, 200);
  CAF_CHECK_EQUAL(x.headers["content-length"], "77");
  c.send("GET /s/svc/304 HTTP/1.1\r\nHost: localhost\r\n\r\n");
  x = c.read(true);
  CAF_CHECK_EQUAL(x.status, 304);
  CAF_CHECK(!x.headers.contains("content-length"));
  CAF_CHECK(!x.headers.contains("transfer-encoding"));
  CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/204").status, 204);
  CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/204").status, 204);
  CAF_CHECK_EQUAL(up.connections(), 1u);
}

CAF_TEST(what a service says in between is skipped) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n"
                      "HTTP/1.1 100 Continue\r\n\r\n"
                        + plain("final"),
                      false};
  }};
  start(up.address());
  auto x = client().ask("GET", "/s/svc/");
  CAF_CHECK_EQUAL(x.status, 200);
  CAF_CHECK_EQUAL(x.body, "final");
}

CAF_TEST(an answer that is none is a bad gateway) {
  for (auto bytes :
       {"nonsense\r\n\r\n", "HTTP/1.1 abc\r\n\r\n",
        "HTTP/1.1 101 Switching\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\n"}) {
    scripted_server up{
      [&](const raw_request&) { return raw_answer{bytes, false}; }};
    start(up.address());
    auto x = client().ask("GET", "/s/svc/");
    CAF_CHECK_EQUAL(x.status, 502);
    CAF_CHECK(x.body.find("may have had an effect") != std::string::npos);
    server.reset();
  }
}

CAF_TEST(tunnels and WebSockets to a native service are refused) {
  scripted_server up{echo};
  spec.set_form(proto::NATIVE_SERVICE);
  start(up.address());
  auto x = client().ask("GET", "/s/svc/", {},
                        "Connection: Upgrade\r\nUpgrade: h2c, WebSocket\r\n");
  CAF_CHECK_EQUAL(x.status, 501);
  CAF_CHECK_EQUAL(client().ask("CONNECT", "/s/svc/").status, 501);
  CAF_CHECK_EQUAL(up.requests(), 0u);
}

CAF_TEST(an offer to speak another HTTP is ignored) {
  std::promise<std::string> head;
  scripted_server up{[&](const raw_request& x) {
    head.set_value(x.head);
    return raw_answer{plain("x"), false};
  }};
  start(up.address());
  auto x = client().ask("GET", "/s/svc/", {},
                        "Connection: Upgrade, HTTP2-Settings\r\n"
                        "Upgrade: h2c\r\nHTTP2-Settings: AAEAAEAA\r\n");
  CAF_REQUIRE_EQUAL(x.status, 200);
  auto came = head.get_future().get();
  CAF_CHECK_EQUAL(came.find("pgrade"), std::string::npos);
  CAF_CHECK_EQUAL(came.find("ttings"), std::string::npos);
}

CAF_TEST(a connection that was closed meanwhile is replaced) {
  // The server closes the connection after each answer without announcing it.
  scripted_server up{
    [](const raw_request&) { return raw_answer{plain("x"), true}; }};
  start(up.address());
  auto c = client();
  for (auto i = 0; i < 20; ++i)
    CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/").status, 200);
}

CAF_TEST(a request that may have had an effect is not sent again) {
  std::atomic<int> times = 0;
  scripted_server up{[&](const raw_request&) {
    ++times;
    return raw_answer{{}, true};
  }};
  start(up.address());
  auto x = client().ask("POST", "/s/svc/", "x");
  CAF_CHECK_EQUAL(x.status, 502);
  CAF_CHECK(x.body.find("may have had an effect") != std::string::npos);
  CAF_CHECK_EQUAL(times.load(), 1);
}

CAF_TEST(a safe request is sent again but not for ever) {
  std::atomic<int> times = 0;
  scripted_server up{[&](const raw_request& x) {
    ++times;
    auto works = x.head.starts_with("GET /works") && times >= 3;
    return works ? raw_answer{plain("x"), false} : raw_answer{{}, true};
  }};
  start(up.address());
  CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/fails").status, 502);
  CAF_CHECK_EQUAL(times.load(), 3);
  times = 0;
  CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/works").status, 200);
}

CAF_TEST(native services get a request until they answer it) {
  std::atomic<int> times = 0;
  std::mutex mutex;
  std::vector<std::string> ids;
  scripted_server up{[&](const raw_request& x) {
    std::lock_guard guard{mutex};
    ids.push_back(x.header("idempotency-key"));
    switch (++times) {
      case 1:
        return raw_answer{{}, true};
      case 2:
        return raw_answer{plain({}, 503, "Coppice-Refused: unknown\r\n"),
                          false};
      case 3:
        return raw_answer{plain({}, 421, "Coppice-Refused: not-here\r\n"),
                          false};
      default:
        return raw_answer{plain("done"), false};
    }
  }};
  spec.set_form(proto::NATIVE_SERVICE);
  start(up.address());
  auto x = client().ask("POST", "/s/svc/", "x");
  CAF_CHECK_EQUAL(x.body, "done");
  CAF_REQUIRE_EQUAL(ids.size(), 4u);
  for (auto& id : ids)
    CAF_CHECK_EQUAL(id, ids[0]);
  CAF_CHECK(counts().redelivered == 3u);
}

CAF_TEST(a service that does not answer in time is told of) {
  gate late;
  scripted_server up{[&](auto& x) { return late(x); }};
  spec.set_request_timeout_ms(60);
  start(up.address());
  auto x = client().ask("GET", "/s/svc/");
  CAF_CHECK_EQUAL(x.status, 504);
  CAF_CHECK(x.body.find("may have had an effect") != std::string::npos);
  late.release();
}

CAF_TEST(places share the requests and one that is gone is left out) {
  scripted_server one{echo};
  auto two = std::make_unique<scripted_server>(echo);
  start();
  place({one.address(), two->address()});
  auto c = client();
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/").status, 200);
  CAF_CHECK_EQUAL(one.requests(), 5u);
  CAF_CHECK_EQUAL(two->requests(), 5u);
  two.reset();
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(c.ask("GET", "/s/svc/").status, 200);
  CAF_CHECK_EQUAL(one.requests(), 15u);
}

CAF_TEST(what breaks off in the midst is cut off) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                      "3\r\nabc\r\n",
                      true};
  }};
  start(up.address());
  auto c = client();
  c.send("GET /s/svc/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CAF_CHECK_EQUAL(c.read_head().status, 200);
  auto first = c.read_chunk();
  CAF_CHECK(first && *first == "abc");
  CAF_CHECK(c.is_closed());
}

CAF_TEST(a place that breaks off its answers is left out) {
  scripted_server one{echo};
  scripted_server two{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                      "3\r\nabc\r\n",
                      true};
  }};
  start();
  place({one.address(), two.address()});
  for (auto i = 0; i < 60; ++i)
    CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/").status, 200);
  // This holds however long the loop takes: each pause is twice as long.
  CAF_CHECK(two.requests() >= 1u);
  CAF_CHECK(two.requests() < 15u);
}

CAF_TEST(a client that leaves in the midst says nothing of the place) {
  scripted_server one{begin_only};
  scripted_server two{echo};
  start();
  place({one.address(), two.address()});
  for (auto i = 0; i < 10; ++i) {
    auto c = client();
    c.send("GET /s/svc/endless HTTP/1.1\r\nHost: localhost\r\n\r\n");
    CAF_CHECK_EQUAL(c.read_head().status, 200);
  }
  await([&] { return counts().answered[0] == 5; });
  CAF_CHECK_EQUAL(one.requests(), 5u);
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/").status, 200);
  CAF_CHECK_EQUAL(one.requests(), 10u);
}

CAF_TEST(a place that has nothing to say for long is not left out) {
  scripted_server one{begin_only};
  scripted_server two{echo};
  spec.set_request_timeout_ms(3'000);
  start();
  place({one.address(), two.address()});
  // The gateway cuts the answers off.
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/endless").status, 200);
  CAF_CHECK_EQUAL(one.requests(), 5u);
  spec.set_request_timeout_ms(30'000);
  place({one.address(), two.address()});
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(client().ask("GET", "/s/svc/").status, 200);
  CAF_CHECK_EQUAL(one.requests(), 10u);
}

CAF_TEST(a small answer that breaks off is none) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nabc", true};
  }};
  start(up.address());
  CAF_CHECK_EQUAL(client().ask("POST", "/s/svc/", "x").status, 502);
}

CAF_TEST(headers behind a body are dropped) {
  std::mutex mutex;
  std::string head;
  scripted_server up{[&](const raw_request& x) {
    std::lock_guard guard{mutex};
    head = x.head;
    return raw_answer{plain("x"), false};
  }};
  start(up.address());
  auto c = client();
  c.send("POST /s/svc/ HTTP/1.1\r\nHost: localhost\r\n"
         "Transfer-Encoding: chunked\r\n\r\n"
         "4\r\nbody\r\n0\r\nX-Late: 1\r\nHost: other\r\n\r\n");
  CAF_CHECK_EQUAL(c.read().status, 200);
  std::lock_guard guard{mutex};
  CAF_CHECK_EQUAL(head.find("x-late"), std::string::npos);
  CAF_CHECK_EQUAL(head.find("other"), std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()
