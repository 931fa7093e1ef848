// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/wire.hpp"
#include "tests/gateway/forward/both_paths.hpp"
#include "tests/gateway/forward/fake_held_store.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// More than the socket buffers between client and process can hold together.
constexpr size_t huge_bytes = size_t{48} << 20;

const std::string chunked_header = "Transfer-Encoding: chunked\r\n\r\n";

/// Starts a gateway that streams bodies above 1,000 bytes, for a service that
/// accepts at most *max_body* bytes.
void begin_with_limit(proxied_process& x, uint64_t max_body) {
  x.limits.body_bytes = 1'000;
  x.spec.set_max_body(max_body);
  x.begin();
}

/// Returns the end of a request head that announces a body of *n* bytes.
std::string with_length(size_t n) {
  return "Content-Length: " + std::to_string(n) + "\r\n\r\n";
}

std::string chunk_of(size_t n) {
  return http::render_chunk(std::string(n, 'c'));
}

/// Reads HTTP chunks until *n* bytes have arrived or the body ends, and returns
/// the number of bytes.
size_t take_chunks(http_socket& from, size_t n) {
  size_t got = 0;
  while (got < n) {
    auto part = from.read_chunk();
    if (!part)
      break;
    got += part->size();
  }
  return got;
}

} // namespace

CAF_TEST(an upload reaches the process before it is complete) {
  on_both_paths([](proxied_process& x) {
    begin_with_limit(x, 5'000);
    auto [client, app, head] = x.arrive("PUT", with_length(5'000) + "first");
    CAF_CHECK(mentions(head, "content-length: 5000\r\n"));
    CAF_CHECK(!mentions(head, "expect") && !mentions(head, "coppice-"));
    CAF_CHECK(app->take(5) == "first");
    x.await([&] { return x.what.answers->signs() > 0; });
    std::string rest(4'995, 'r');
    client->send(rest + "GET /counts/next HTTP/1.1\r\nHost: x\r\n\r\n");
    CAF_CHECK(app->take(rest.size()) == rest);
    app->send(plain("stored"));
    CAF_CHECK(client->read().body == "stored");
    CAF_CHECK(client->read().status == 400);
  });
}

CAF_TEST(chunks are joined while they are few and streamed beyond that) {
  on_both_paths([](proxied_process& x) {
    begin_with_limit(x, 5'000);
    auto few = x.arrive("POST", chunked_header + chunk_of(1'000) + "0\r\n\r\n");
    CAF_CHECK(mentions(few.head, "content-length: 1000\r\n"));
    auto many = x.arrive("POST", chunked_header + chunk_of(1'001));
    CAF_CHECK(mentions(many.head, "transfer-encoding: chunked\r\n"));
    CAF_CHECK(take_chunks(*many.app, 1'001) == 1'001u);
    many.client->send(chunk_of(3'999) + "0\r\n\r\n");
    CAF_CHECK(take_chunks(*many.app, 3'999) == 3'999u);
    CAF_CHECK(many.app->ends_properly());
    many.app->send(plain("stored"));
    CAF_CHECK(many.client->read().body == "stored");
  });
}

CAF_TEST(a body above the limit is refused and never looks complete) {
  on_both_paths([](proxied_process& x) {
    begin_with_limit(x, 5'000);
    CAF_CHECK(x.send("PUT", with_length(5'001))->read().status == 413);
    auto ends = x.arrive("POST", chunked_header + chunk_of(5'000));
    CAF_CHECK(take_chunks(*ends.app, 5'000) == 5'000u);
    ends.client->send(chunk_of(1) + "0\r\n\r\n");
    CAF_CHECK(ends.client->read().status == 413);
    CAF_CHECK(ends.app->is_closed());
    x.await_no_requests();
  });
}

CAF_TEST(the limit of a service may be below that of the gateway) {
  proxied_process x{true};
  begin_with_limit(x, 10);
  CAF_CHECK(x.client().ask("PUT", "/s/svc/", "eleven byte").status == 413);
}

CAF_TEST(a held upload is invited only when a process takes it) {
  on_both_paths([](proxied_process& x) {
    x.spec.set_held(proto::HELD_ON_DISK);
    x.how.store = std::make_shared<fake_held_store>();
    begin_with_limit(x, 5'000);
    // The node's listener rejects the request, because the epoch is wrong.
    x.place({x.address()}, 7);
    auto client
      = x.send("PUT", "Expect: 100-continue\r\n" + with_length(2'000));
    x.await([&] { return x.counts().failures > 1; });
    CAF_CHECK(x.counts().on_disk_now == 0u);
    x.place({x.address()});
    auto app = x.process.next_request().first;
    CAF_CHECK(client->read().status == 100);
    std::string body(2'000, 'b');
    client->send(body);
    CAF_CHECK(app->take(body.size()) == body);
    app->send(plain("stored"));
    CAF_CHECK(client->read().body == "stored");
  });
}

CAF_TEST(an upload that has begun is never sent again) {
  on_both_paths([](proxied_process& x) {
    x.spec.set_idempotent(true);
    begin_with_limit(x, 5'000);
    auto ends = x.arrive("PUT", with_length(5'000) + "first");
    ends.app->take(5);
    ends.app.reset();
    CAF_CHECK(ends.client->read().status == 502);
    CAF_CHECK(x.counts().redelivered == 0u);
  });
}

CAF_TEST(an early answer reaches a client that first sends everything) {
  std::string body(huge_bytes, 'b');
  on_both_paths([&](proxied_process& x) {
    begin_with_limit(x, huge_bytes);
    for (auto hangs_up : {true, false}) {
      auto ends = x.arrive("PUT", with_length(huge_bytes));
      auto sent = std::async([&] { return ends.client->send(body); });
      ends.app->take(100);
      ends.app->send(plain("log in first", 401));
      if (hangs_up)
        ends.app.reset();
      CAF_CHECK(sent.get());
      auto answer = ends.client->read();
      CAF_CHECK_EQUAL(answer.body, "log in first");
      CAF_CHECK_EQUAL(answer.headers["connection"], "close");
    }
  });
}

CAF_TEST(an answer may flow while its upload does) {
  on_both_paths([](proxied_process& x) {
    begin_with_limit(x, 5'000);
    auto ends = x.arrive("POST", with_length(2'000) + "first");
    ends.app->send("HTTP/1.1 200 OK\r\n" + chunked_header + chunk_of(1));
    CAF_CHECK(ends.client->read_head().status == 200);
    CAF_CHECK(ends.client->read_chunk() == "c");
    ends.client->send(std::string(1'995, 'r'));
    CAF_CHECK(ends.app->take(2'000).size() == 2'000u);
    ends.app->send("0\r\n\r\n");
    CAF_CHECK(ends.client->ends_properly());
  });
}

CAF_TEST(a slow client is no timeout of the process but a full buffer is) {
  on_both_paths([](proxied_process& x) {
    x.set_timeout(3'000);
    begin_with_limit(x, huge_bytes);
    auto slow = x.arrive("PUT", with_length(2'000));
    auto unread = x.arrive("PUT", with_length(huge_bytes));
    CAF_CHECK(unread.client->send(std::string(huge_bytes, 'b')));
    CAF_CHECK(unread.client->read().status == 504);
    slow.client->send(std::string(2'000, 's'));
    slow.app->take(2'000);
    slow.app->send(plain("stored"));
    CAF_CHECK(slow.client->read().body == "stored");
  });
}

CAF_TEST(an upload that stalls does not count against the process) {
  on_both_paths([](proxied_process& x) {
    x.set_timeout(3'000);
    x.limits.body = 5s;
    begin_with_limit(x, 5'000);
    auto ends = x.arrive("PUT", with_length(2'000) + "begun");
    ends.app->take(5);
    CAF_CHECK(ends.app->is_closed());
    x.await_no_requests();
    CAF_CHECK(x.what.answers->timeouts() == 0u);
  });
}

CAF_TEST(a client that leaves ends its upload) {
  on_both_paths([](proxied_process& x) {
    begin_with_limit(x, 5'000);
    for (size_t n : {5, 2'000}) {
      auto ends = x.arrive("PUT", with_length(2'000) + std::string(n, 'b'));
      ends.app->take(n);
      ends.client.reset();
      CAF_CHECK(ends.app->is_closed());
      x.await_no_requests();
    }
  });
}
