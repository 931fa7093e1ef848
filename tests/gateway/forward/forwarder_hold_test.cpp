// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/balance.hpp"
#include "tests/gateway/forward/forwarder_fixture.hpp"
#include "tests/support/reserved_port.hpp"

#include <list>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(forwarder_hold_tests, forwarder_fixture)

CAF_TEST(requests wait for a place and keep their order) {
  std::mutex mutex;
  std::vector<std::string> seen;
  scripted_server up{[&](const raw_request& x) {
    std::lock_guard guard{mutex};
    seen.push_back(x.body);
    return raw_answer{plain("x"), false};
  }};
  start();
  place({""}, 1, proto::SERVICE_STARTING);
  std::vector<std::future<http_answer>> all;
  for (auto i = 0; i < 5; ++i) {
    all.push_back(later("POST", "/s/svc/", std::to_string(i)));
    await([&] { return counts().held_now == static_cast<size_t>(i) + 1; });
  }
  place({up.address()}, 2);
  for (auto& x : all)
    CAF_CHECK_EQUAL(x.get().status, 200);
  CAF_CHECK_EQUAL(seen.size(), 5u);
  CAF_CHECK(counts().held_now == 0u);
  CAF_CHECK(counts().held == 5u);
}

CAF_TEST(requests that come before the services are known wait) {
  scripted_server up{echo};
  start();
  auto x = later("GET", "/s/svc/");
  auto y = later("GET", "/s/other/");
  await([&] { return counts().held_now == 2; });
  place({up.address()});
  CAF_CHECK_EQUAL(x.get().status, 200);
  CAF_CHECK_EQUAL(y.get().status, 404);
}

CAF_TEST(a service that the last start did not know is waited for) {
  scripted_server up{echo};
  start();
  proto::ServicesReply old;
  old.add_services()->mutable_spec()->set_name("old");
  auto last = [&] {
    forward->set_routes(std::make_shared<forward::route_table>(
      old, std::map<std::string, uint64_t>{},
      forward::route_source::last_start));
  };
  last();
  auto x = later("GET", "/s/svc/");
  auto y = later("GET", "/s/other/");
  await([&] { return counts().held_now == 2; });
  // A node went down, and no manager has answered yet.
  last();
  CAF_CHECK(counts().held_now == 2u);
  place({up.address()});
  CAF_CHECK_EQUAL(x.get().status, 200);
  CAF_CHECK_EQUAL(y.get().status, 404);
}

CAF_TEST(names of which nobody knows are limited) {
  how.until_known = 60s;
  start();
  proto::ServicesReply old;
  for (auto i = 0; i < 100; ++i)
    old.add_services()->mutable_spec()->set_name("old" + std::to_string(i));
  forward->set_routes(std::make_shared<forward::route_table>(
    old, std::map<std::string, uint64_t>{}, forward::route_source::last_start));
  std::list<http_socket> all;
  auto ask = [&](const std::string& name) {
    all.emplace_back(server->port())
      .send("GET /s/" + name + "/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
  };
  for (auto i = 0; i < 100; ++i)
    ask("old" + std::to_string(i));
  for (auto i = 0; i < 100; ++i)
    ask("new" + std::to_string(i));
  await([&] { return counts().held_now == 200; });
  CAF_CHECK_EQUAL(client().ask("GET", "/s/more/").status, 404);
}

CAF_TEST(no more requests wait than are allowed) {
  spec.set_hold_requests(2);
  start();
  place({});
  auto x = later("GET", "/s/svc/");
  auto y = later("GET", "/s/svc/");
  await([&] { return counts().held_now == 2; });
  auto z = client().ask("GET", "/s/svc/");
  CAF_CHECK_EQUAL(z.status, 503);
  CAF_CHECK_EQUAL(z.headers["retry-after"], "1");
  scripted_server up{echo};
  place({up.address()});
  CAF_CHECK_EQUAL(x.get().status, 200);
  CAF_CHECK_EQUAL(y.get().status, 200);
}

CAF_TEST(nobody waits longer than the service says) {
  spec.set_hold_ms(50);
  start();
  place({});
  auto x = client().ask("POST", "/s/svc/", "x");
  CAF_CHECK_EQUAL(x.status, 503);
  CAF_CHECK(x.body.find("was not handled") != std::string::npos);
  const reserved_port closed;
  place({"127.0.0.1:" + std::to_string(closed.number())});
  CAF_CHECK_EQUAL(client().ask("POST", "/s/svc/", "x").status, 503);
}

CAF_TEST(who hangs up waits no more) {
  start();
  place({});
  {
    auto c = client();
    c.send("GET /s/svc/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await([&] { return counts().held_now == 1; });
  }
  await([&] { return counts().held_now == 0; });
  CAF_CHECK(counts().answered[0] == 1u);
}

CAF_TEST(a server that stops lets those in who wait for their turn) {
  gate late;
  scripted_server up{[&](auto& x) { return late(x); }};
  how.drain = 60s;
  spec.set_max_pending(8);
  start(up.address());
  std::vector<std::future<http_answer>> all;
  for (size_t i = 0; i <= spec.max_pending(); ++i)
    all.push_back(later("GET", "/s/svc/"));
  await([&] {
    return counts().held_now == 1 && up.requests() == spec.max_pending();
  });
  std::thread stopping{[&] { server->stop(60s); }};
  while (client().connected())
    std::this_thread::sleep_for(2ms);
  late.release();
  for (auto& x : all)
    CAF_CHECK_EQUAL(x.get().status, 200);
  stopping.join();
}

CAF_TEST(a server that stops answers also who has no turn in time) {
  gate late;
  scripted_server up{[&](auto& x) { return late(x); }};
  how.drain = 50ms;
  spec.set_max_pending(8);
  start(up.address());
  std::vector<std::future<http_answer>> all;
  for (size_t i = 0; i <= spec.max_pending(); ++i)
    all.push_back(later("GET", "/s/svc/"));
  await([&] { return counts().held_now == 1; });
  std::thread stopping{[&] { server->stop(60s); }};
  auto refused = [&] {
    return std::count_if(all.begin(), all.end(), [](auto& x) {
      return x.wait_for(0s) == std::future_status::ready;
    });
  };
  await([&] { return refused() == 1; });
  late.release();
  size_t served = 0;
  for (auto& x : all)
    served += x.get().status == 200 ? 1 : 0;
  CAF_CHECK_EQUAL(served, spec.max_pending());
  stopping.join();
}

CAF_TEST(a server that stops does not wait for the end of events) {
  scripted_server up{[](const raw_request&) {
    return raw_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n"
                      "Content-Type: Text/Event-Stream; charset=utf-8\r\n\r\n"
                      "3\r\nabc\r\n",
                      false};
  }};
  start(up.address());
  auto c = client();
  c.send("GET /s/svc/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CAF_CHECK_EQUAL(c.read_head().status, 200);
  CAF_CHECK(c.read_chunk().value_or("") == "abc");
  auto begin = std::chrono::steady_clock::now();
  server->stop(60s);
  CAF_CHECK(std::chrono::steady_clock::now() - begin < 30s);
  CAF_CHECK(c.ends_properly());
}

CAF_TEST(a server that stops answers who waits) {
  start();
  place({});
  auto x = later("GET", "/s/svc/");
  await([&] { return counts().held_now == 1; });
  server->stop(20s);
  CAF_CHECK_EQUAL(x.get().status, 503);
}

CAF_TEST_FIXTURE_SCOPE_END()
