// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tests/gateway/http/server_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

unique_fd listen_anywhere() {
  unique_fd x{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  CAF_REQUIRE_EQUAL(::listen(x.get(), 16), 0);
  return x;
}

/// Returns whether a thread of this process is blocked.
bool is_blocked(pid_t thread) {
  auto stat = read_file("/proc/self/task/" + std::to_string(thread) + "/stat");
  return stat && stat.value().find(") S ") != std::string::npos;
}

struct fixture : server_fixture {
  void stop_while_one_connects(bool is_last) {
    auto busy = client();
    busy.send("GET /block HTTP/1.1\r\nHost: x\r\n\r\n");
    await_kept(1);
    std::atomic<pid_t> stopper = 0;
    std::thread stopping{[&] {
      stopper = ::gettid();
      server->stop(60s, is_last);
    }};
    // `stop` blocks only after it has posted its order to the server.
    while (!is_blocked(stopper))
      std::this_thread::sleep_for(2ms);
    // The server sees the new client and the order to stop at the same time.
    auto fresh = client();
    fresh.send(get);
    go_on.set_value();
    auto x = fresh.read();
    CAF_CHECK_EQUAL(x.status, 200);
    CAF_CHECK_EQUAL(x.headers["connection"], "close");
    CAF_CHECK_EQUAL(busy.read().status, 204);
    stopping.join();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(server_stop_tests, fixture)

CAF_TEST(a server that stops answers what has come and closes what waits) {
  start();
  auto idle = client();
  CAF_CHECK_EQUAL(idle.ask("GET", "/").status, 200);
  auto busy = client();
  busy.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n" + get);
  await_kept(1);
  std::thread late{[&] {
    CAF_CHECK(idle.is_closed());
    kept[0]->respond({200, "text/plain", {}, "late"});
  }};
  server->stop(60s);
  late.join();
  auto x = busy.read();
  CAF_CHECK_EQUAL(x.body, "late");
  CAF_CHECK_EQUAL(x.headers["connection"], "close");
  CAF_CHECK(busy.is_closed());
  CAF_CHECK_EQUAL(server->counts().connections, 0u);
  CAF_CHECK(!client().connected());
}

CAF_TEST(who is about to ask when the server stops is answered once more) {
  options.limits.last_request = 1h;
  start();
  auto fresh = client();
  auto old = client();
  CAF_CHECK_EQUAL(old.ask("GET", "/").status, 200);
  // The server knows both before it stops, since it serves clients in turn.
  while (server->counts().connections < 2)
    std::this_thread::sleep_for(2ms);
  std::thread stopping{[&] { server->stop(60s); }};
  while (client().connected())
    std::this_thread::sleep_for(2ms);
  for (auto* x : {&old, &fresh}) {
    auto answer = x->ask("GET", "/a");
    CAF_CHECK_EQUAL(answer.body, "GET /a ");
    CAF_CHECK_EQUAL(answer.headers["connection"], "close");
    CAF_CHECK(x->is_closed());
  }
  stopping.join();
}

CAF_TEST(who connects when the server stops is answered) {
  start();
  stop_while_one_connects(false);
}

CAF_TEST(
  who connects to a handed socket when its last server stops is answered) {
  options.socket = listen_anywhere().release();
  start();
  stop_while_one_connects(true);
}

CAF_TEST(who waits for what may not come hears that the server stops) {
  start();
  auto early = client();
  auto late = client();
  for (auto* x : {&early, &late}) {
    auto before = kept_count.load();
    x->send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
    await_kept(before + 1);
  }
  auto answer = [](const http::exchange_ptr& x) {
    return [&x] { x->respond({200, "text/plain", {}, "nothing"}); };
  };
  kept[0]->watch_server(answer(kept[0]));
  server->pause();
  CAF_CHECK_EQUAL(early.read().body, "nothing");
  kept[1]->watch_server(answer(kept[1]));
  CAF_CHECK_EQUAL(late.read().body, "nothing");
}

CAF_TEST(a server that pauses finishes what it has and lets others wait) {
  start();
  auto idle = client();
  CAF_CHECK_EQUAL(idle.ask("GET", "/").status, 200);
  auto busy = client();
  busy.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(1);
  server->pause();
  CAF_CHECK(idle.is_closed());
  CAF_CHECK(!server->is_quiet());
  kept[0]->respond({200, "text/plain", {}, "late"});
  auto x = busy.read();
  CAF_CHECK_EQUAL(x.body, "late");
  CAF_CHECK_EQUAL(x.headers["connection"], "close");
  busy.stop_sending();
  while (!server->is_quiet())
    std::this_thread::sleep_for(2ms);
  auto accepted = server->counts().accepted;
  auto waiting = client();
  CAF_CHECK(waiting.send(get));
  // Repeating it changes nothing.
  server->pause();
  CAF_CHECK(server->is_quiet());
  CAF_CHECK_EQUAL(server->counts().accepted, accepted);
  server->resume();
  server->resume();
  CAF_CHECK_EQUAL(waiting.read().body, "GET /a ");
  // The connection stays open.
  CAF_CHECK_EQUAL(waiting.ask("GET", "/b").body, "GET /b ");
  CAF_CHECK_EQUAL(client().ask("GET", "/c").body, "GET /c ");
  server->pause();
  server->stop(60s);
  server->resume();
  CAF_CHECK(!client().connected());
}

CAF_TEST(a server that stops lets a body that comes in parts end) {
  start();
  auto begun = client();
  begun.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(1);
  kept[0]->open({200, "text/plain", {}, {}});
  CAF_CHECK_EQUAL(begun.read_head().status, 200);
  auto asked = client();
  asked.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(2);
  std::thread stopping{[&] { server->stop(60s); }};
  while (client().connected())
    std::this_thread::sleep_for(2ms);
  kept[1]->open({200, "text/plain", {}, {}});
  for (auto& x : kept) {
    x->send("x", nullptr);
    x->close();
  }
  CAF_CHECK(begun.read_chunk().value_or("") == "x");
  // A last chunk completes the body, so the connection stays open.
  CAF_CHECK(!begun.is_closed());
  auto answer = asked.read();
  CAF_CHECK_EQUAL(answer.status, 200);
  CAF_CHECK_EQUAL(answer.headers["connection"], "close");
  CAF_CHECK_EQUAL(answer.body, "x");
  stopping.join();
}

CAF_TEST(a server that stops cuts off a body without an end) {
  start();
  auto c = client();
  c.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(1);
  std::promise<bool> first;
  http::response head{200, "text/plain", {}, {}};
  head.endless = true;
  kept[0]->open(head);
  kept[0]->send("one\n", [&](bool sent) { first.set_value(sent); });
  CAF_CHECK(first.get_future().get());
  server->stop(60s);
  CAF_CHECK_EQUAL(c.read_head().status, 200);
  CAF_CHECK(c.read_chunk().value_or("") == "one\n");
  // There is no last chunk, so the body is not complete.
  CAF_CHECK(c.is_closed());
}

CAF_TEST(a server that stops does not wait for ever) {
  start();
  auto c = client();
  c.send("GET /keep HTTP/1.1\r\nHost: x\r\n\r\n");
  await_kept(1);
  server->stop(50ms);
  CAF_CHECK(c.is_closed());
  // This is too late but harmless, even without the server.
  kept[0]->respond({});
  server.reset();
  kept[0]->send("x", nullptr);
}

CAF_TEST(who connects between two servers of a socket waits for the next one) {
  auto socket = listen_anywhere();
  options.socket = dup(socket.get());
  start();
  CAF_CHECK_EQUAL(client().ask("GET", "/a").status, 200);
  server->stop(60s);
  auto waiting = client();
  waiting.send(get);
  options.socket = socket.release();
  start();
  CAF_CHECK_EQUAL(waiting.read().body, "GET /a ");
  server->stop(60s);
  CAF_CHECK(!client().connected());
}

CAF_TEST_FIXTURE_SCOPE_END()
