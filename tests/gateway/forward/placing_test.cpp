// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests which instance gets a request: sticky cookies, replacement instances,
// and services that accept no requests.

#include "tests/gateway/forward/forwarder_fixture.hpp"

using namespace coppice;
using namespace coppice::test;

namespace {

scripted_server::script responds_with(const std::string& name) {
  return [name](const raw_request&) { return raw_answer{plain(name), false}; };
}

/// Adds to *row* a ready instance that is served by *at*.
void add_place(proto::ServiceRow& row, uint32_t instance, uint64_t epoch,
               const scripted_server& at) {
  auto& x = *row.add_places();
  x.set_instance(instance);
  x.set_epoch(epoch);
  x.set_address(at.address());
  x.set_status(proto::SERVICE_READY);
}

const std::string cookie_for_instance_1 = "Cookie: a=b; coppice-svc=1\r\n";

} // namespace

CAF_TEST_FIXTURE_SCOPE(placing_tests, forwarder_fixture)

CAF_TEST(a cookie keeps a client with its instance in any epoch) {
  scripted_server zero{responds_with("0")};
  scripted_server one{responds_with("1")};
  spec.set_sticky(true);
  start();
  for (uint64_t epoch : {1, 2}) {
    place({zero.address(), one.address()}, epoch);
    auto first = client().ask("GET", "/s/svc/");
    CAF_CHECK(first.headers["set-cookie"]
              == "coppice-svc=" + first.body + "; Path=/; HttpOnly");
    for (auto i = 0; i < 4; ++i) {
      auto x = client().ask("GET", "/s/svc/", {}, cookie_for_instance_1);
      CAF_CHECK_EQUAL(x.body, "1");
      CAF_CHECK(!x.headers.contains("set-cookie"));
    }
  }
  place({zero.address()}, 2);
  auto moved = client().ask("GET", "/s/svc/", {}, cookie_for_instance_1);
  CAF_CHECK(moved.headers["set-cookie"].starts_with("coppice-svc=0;"));
}

CAF_TEST(a client that waits for its busy instance blocks no other) {
  gate late;
  scripted_server zero{responds_with("0")};
  scripted_server one{[&](auto& x) { return late(x); }};
  spec.set_sticky(true);
  spec.set_max_pending(1);
  start();
  place({zero.address(), one.address()});
  auto first = later("GET", "/s/svc/", {}, cookie_for_instance_1);
  auto second = later("GET", "/s/svc/", {}, cookie_for_instance_1);
  await([&] { return counts().held_now == 1; });
  CAF_CHECK(client().ask("GET", "/s/svc/").body == "0");
  late.release();
  CAF_CHECK(first.get().body == "late" && second.get().body == "late");
}

CAF_TEST(what a leaving place refuses goes to its successor without a wait) {
  scripted_server leaving{[](const raw_request&) {
    return raw_answer{plain({}, 421, "Coppice-Refused: not-here\r\n"), false};
  }};
  scripted_server successor{responds_with("new")};
  for (auto sticky : {false, true}) {
    spec.set_sticky(sticky);
    start();
    proto::ServiceRow row;
    add_place(row, 1, 1, leaving);
    add_place(row, 1, 2, successor);
    publish(row);
    counts();
    for (auto i = 0; i < 10; ++i)
      CAF_CHECK(client().ask("POST", "/s/svc/", "x", cookie_for_instance_1).body
                == "new");
    auto all = counts();
    CAF_CHECK(all.redelivered > 0u);
    CAF_CHECK_EQUAL(all.held, 0u);
    server.reset();
  }
}

CAF_TEST(a stopped service answers at once also those who wait) {
  start();
  place({});
  auto waiting = later("GET", "/s/svc/");
  await([&] { return counts().held_now == 1; });
  proto::ServiceRow row;
  row.set_stopped(true);
  publish(row);
  for (auto& x : {waiting.get(), client().ask("GET", "/s/svc/")}) {
    CAF_CHECK_EQUAL(x.status, 503);
    CAF_CHECK(x.body.find("is stopped") != std::string::npos);
  }
}

CAF_TEST(a service without a port says so) {
  spec.set_without_port(true);
  start();
  place({});
  auto x = client().ask("GET", "/s/svc/");
  CAF_CHECK_EQUAL(x.status, 404);
  CAF_CHECK(x.body.find("port = none") != std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()
