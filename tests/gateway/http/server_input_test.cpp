// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Uploads, tunnels and the public port.

#include "tests/gateway/http/server_fixture.hpp"
#include "tests/support/listening_socket.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

using input_state = http::input::state;

/// A server that streams request bodies of 11 to 1,000 bytes. The test's thread
/// sends the responses.
struct input_fixture : server_fixture {
  input_fixture() {
    options.plan
      = [](const http::request&) { return http::body_plan{1'000, 10}; };
  }

  /// Returns the head of a PUT request with a body of *length* bytes.
  static std::string put(size_t length) {
    return "PUT /keep HTTP/1.1\r\nHost: x\r\nContent-Length: "
           + std::to_string(length) + "\r\n\r\n";
  }

  http::input receive() {
    auto got = std::make_shared<std::promise<http::input>>();
    auto future = got->get_future();
    kept[0]->receive([got](http::input x) { got->set_value(std::move(x)); });
    return future.get();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(server_input_tests, input_fixture)

CAF_TEST(an upload is read in parts and its connection stays) {
  start();
  auto c = client();
  c.send(put(11) + "first");
  await_kept(1);
  CAF_CHECK(receive().bytes == "first");
  c.send("second" + get);
  auto last = receive();
  CAF_CHECK(last.bytes == "second" && last.then == input_state::last);
  kept[0]->respond({204, {}, {}, {}});
  CAF_CHECK(c.read().status == 204);
  CAF_CHECK(c.read().body == "GET /a ");
}

CAF_TEST(a slow body becomes an upload that may not stall) {
  options.limits.body = 200ms;
  start();
  auto c = client();
  c.send(put(10) + "slow");
  await_kept(1);
  CAF_CHECK(receive().bytes == "slow");
  CAF_CHECK(receive().then == input_state::broken);
  CAF_CHECK(c.read().status == 408);
}

CAF_TEST(the first part of an upload counts until the next is asked for) {
  options.limits.bodies_bytes = 30;
  start();
  auto begun = "PUT /keep HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n"
               "\r\n14\r\n"
               + std::string(20, 'c') + "\r\n";
  auto first = client();
  first.send(begun);
  await_kept(1);
  CAF_CHECK(receive().bytes.size() == 20u);
  auto refused = client();
  refused.send(begun);
  CAF_CHECK(refused.read().status == 503);
  refused.stop_sending();
  CAF_CHECK(refused.is_closed());
  first.send("1\r\nc\r\n");
  CAF_CHECK(receive().bytes == "c");
  auto second = client();
  second.send(begun);
  await_kept(2);
}

CAF_TEST(the rest of a body is never taken for a request) {
  start();
  auto c = client();
  c.send(put(get.size()));
  await_kept(1);
  kept[0]->respond({401, {}, {}, {}});
  CAF_CHECK(c.read().status == 401);
  c.send(get);
  CAF_CHECK(c.is_closed());
}

CAF_TEST(a refusal reaches a client that first sends everything) {
  start();
  auto c = client();
  std::string body(size_t{32} << 20, 'b');
  CAF_CHECK(c.send(put(body.size()) + body));
  CAF_CHECK(c.read().status == 413);
}

CAF_TEST(a refused client cannot send for ever) {
  options.limits.body = 100ms;
  start();
  auto c = client();
  c.send(put(size_t{1} << 50));
  std::string part(1'000, 'b');
  while (c.send(part))
    std::this_thread::sleep_for(2ms);
  CAF_CHECK(client().ask("GET", "/a").status == 200);
}

CAF_TEST(a tunnel passes bytes unchanged) {
  start();
  auto c = client();
  c.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(1);
  kept[0]->open({101, {}, {}, {}});
  kept[0]->send("down", nullptr);
  CAF_CHECK(c.read_head().status == 101);
  CAF_CHECK(c.take(4) == "down");
  c.send(get);
  CAF_CHECK(receive().bytes == get);
  c.stop_sending();
  CAF_CHECK(receive().then == input_state::broken);
}

CAF_TEST(visitors cannot crowd out the clients of the first port) {
  listening_socket socket;
  options.public_socket = socket.release();
  options.limits.connections = options.limits.public_connections = 1;
  start();
  http_socket visitor{server->public_port()};
  CAF_CHECK(visitor.ask("GET", "/which").body == "public");
  CAF_CHECK(http_socket{server->public_port()}.read().status == 503);
  CAF_CHECK(client().ask("GET", "/which").body == "first");
}

CAF_TEST_FIXTURE_SCOPE_END()
