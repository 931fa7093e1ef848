// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests what the HTTP server and the forwarder record about each request for
// the access log and the metrics.

#include "gateway/http/access_entry.hpp"
#include "tests/gateway/forward/forwarder_fixture.hpp"

#include <deque>
#include <map>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : forwarder_fixture {
  fixture() {
    record = [this](const http::access_entry& x) {
      std::lock_guard guard{mutex};
      if (x.target != "/counts")
        entries.push_back(x);
    };
  }

  ~fixture() {
    server.reset();
  }

  /// Waits for the next entry of the access log, and removes it.
  http::access_entry next() {
    await([&] {
      std::lock_guard guard{mutex};
      return !entries.empty();
    });
    std::lock_guard guard{mutex};
    auto x = entries.front();
    entries.pop_front();
    return x;
  }

  std::map<unsigned, uint64_t> statuses() {
    counts();
    return traffic.at(0).statuses;
  }

  std::mutex mutex;
  std::deque<http::access_entry> entries;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(request_records_tests, fixture)

CAF_TEST(an entry says where a request went and how long it was held) {
  scripted_server up{echo};
  start();
  place({"", ""}, 1, proto::SERVICE_STARTING);
  auto answer = later("POST", "/s/svc/a", "b", "Idempotency-Key: k1\r\n");
  await([&] { return counts().held_now == 1; });
  auto since = std::chrono::steady_clock::now();
  counts();
  auto at_least = std::chrono::steady_clock::now() - since;
  place({"", up.address()}, 2);
  auto body = answer.get().body;
  auto x = next();
  CAF_CHECK(x.method == "POST" && x.target == "/s/svc/a");
  CAF_CHECK(x.status == 200 && x.bytes == body.size() && x.is_complete);
  CAF_CHECK(x.service == "svc" && x.id == "k1");
  CAF_CHECK(x.deliveries == 1 && x.instance == 1 && x.node == "n1");
  CAF_CHECK(x.held >= at_least && x.held < x.took);
  client().ask("GET", "/s/svc/");
  x = next();
  CAF_CHECK(x.held.count() == 0 && !x.id.empty());
}

CAF_TEST(a client that gives up while it is held has an entry) {
  start();
  place({""}, 1, proto::SERVICE_STARTING);
  {
    auto impatient = client();
    impatient.send("GET /s/svc/ HTTP/1.1\r\nHost: x\r\n\r\n");
    await([&] { return counts().held_now == 1; });
  }
  auto x = next();
  CAF_CHECK(x.status == 0 && !x.is_complete && x.deliveries == 0);
  CAF_CHECK(x.held >= how.watch_after / 2);
  CAF_CHECK(statuses().at(0) == 1);
}

CAF_TEST(refusals have entries and those of a service count for it) {
  limits.body_bytes = 10;
  start();
  proto::ServiceRow stopped;
  stopped.set_stopped(true);
  publish(stopped);
  CAF_CHECK(client().ask("GET", "/s/svc/").status == 503);
  auto x = next();
  CAF_CHECK(x.status == 503 && x.service == "svc" && x.id.empty());
  CAF_CHECK(statuses().at(503) == 1);
  client().ask("POST", "/other", std::string(11, 'x'));
  x = next();
  CAF_CHECK(x.status == 413 && x.target == "/other");
  auto confused = client();
  confused.send("\x16\x03\x01\r\n\r\n");
  x = next();
  CAF_CHECK(x.status == 400 && x.method.empty() && x.peer == "127.0.0.1");
}

CAF_TEST(a service cannot have any number of statuses) {
  scripted_server up{[](const raw_request& x) {
    return raw_answer{plain("", std::stoi(x.body)), false};
  }};
  start(up.address());
  auto caller = client();
  for (auto status = 400; status < 430; ++status)
    caller.ask("POST", "/s/svc/", std::to_string(status));
  caller.ask("POST", "/s/svc/", "400");
  caller.ask("POST", "/s/svc/", "500");
  auto all = statuses();
  CAF_CHECK(all.size() == forward::most_statuses + 2);
  CAF_CHECK(all[400] == 2 && all[4] == 10 && all[5] == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
