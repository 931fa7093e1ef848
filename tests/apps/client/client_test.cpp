// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client.hpp"

#include "apps/client/basp_codec.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/release.hpp"
#include "tests/apps/fake_node.hpp"
#include "tests/support/reserved_port.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/dsl.hpp>

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace std::chrono_literals;

using test::fake_node;

namespace {

using clock = std::chrono::steady_clock;

client_options quick(uint16_t port) {
  client_options result;
  result.address = {"127.0.0.1", port};
  result.patience = 30s;
  result.persistence = 30s;
  result.answer = 20s;
  return result;
}

proto::Request nodes_request() {
  proto::Request result;
  result.mutable_nodes();
  return result;
}

proto::Reply nodes_reply(const std::string& name) {
  proto::Reply result;
  result.mutable_nodes()->add_nodes()->set_name(name);
  return result;
}

test::fake_answer always(const std::string& name) {
  return [name](const proto::Request&) { return nodes_reply(name); };
}

/// A TCP server that speaks another protocol, or none.
class rude_server {
public:
  /// @param text What it sends to each client before it hangs up; empty: it
  ///             says nothing and keeps the connection open.
  explicit rude_server(std::string text) : text_(std::move(text)) {
    fd_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    auto* raw = reinterpret_cast<sockaddr*>(&address);
    CAF_REQUIRE_EQUAL(bind(fd_, raw, size), 0);
    CAF_REQUIRE_EQUAL(listen(fd_, 64), 0);
    CAF_REQUIRE_EQUAL(getsockname(fd_, raw, &size), 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread{[this] { serve(); }};
  }

  ~rude_server() {
    done_ = true;
    thread_.join();
    close(fd_);
    for (auto fd : open_)
      close(fd);
  }

  uint16_t port() const {
    return port_;
  }

private:
  void serve() {
    while (!done_) {
      pollfd x{fd_, POLLIN, 0};
      if (poll(&x, 1, 20) != 1)
        continue;
      auto peer = accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
      if (text_.empty()) {
        open_.push_back(peer);
        continue;
      }
      static_cast<void>(send(peer, text_.data(), text_.size(), MSG_NOSIGNAL));
      close(peer);
    }
  }

  std::string text_;
  int fd_ = -1;
  uint16_t port_ = 0;
  std::atomic<bool> done_{false};
  std::vector<int> open_;
  std::thread thread_;
};

/// Sends a request and returns its error.
error failure(client& x) {
  auto reply = x.ask(nodes_request());
  CAF_REQUIRE(!reply);
  CAF_MESSAGE(to_string(reply.error()));
  return reply.error();
}

/// Checks that a client gives up on *address* when its patience ends, and
/// returns its message.
std::string error_of_giving_up(const host_port& address) {
  client_options options;
  options.address = address;
  options.persistence = options.answer = 10min;
  std::string text;
  auto begin = clock::now();
  {
    client x{options};
    auto why = failure(x);
    CAF_CHECK(why.code == ec::unreachable);
    text = why.message;
  }
  // This includes the destructor. The soak sets the promised 5 s.
  auto limit = test::number_from("COPPICE_GIVE_UP_SECONDS", 60);
  CAF_CHECK(clock::now() - begin < std::chrono::seconds{limit});
  return text;
}

/// Publishes another actor of *node* as if it were a manager's DIRECTORY, and
/// ends it with the test.
class published_actor {
public:
  template <class F>
  published_actor(fake_node& node, F behavior) {
    auto x = node.system().spawn(behavior, 0);
    actor_ = caf::actor_cast<caf::actor>(x);
    auto bound = node.system().middleman().publish(x, 0, "127.0.0.1");
    CAF_REQUIRE(bound);
    port = *bound;
  }

  ~published_actor() {
    caf::anon_send_exit(actor_, caf::exit_reason::kill);
  }

  uint16_t port = 0;

private:
  caf::actor actor_;
};

} // namespace

CAF_TEST(an answer arrives) {
  fake_node node{always("n1")};
  client x{quick(node.port())};
  for (int i = 0; i < 3; ++i) {
    auto reply = x.ask(nodes_request());
    CAF_REQUIRE(reply);
    CAF_CHECK_EQUAL(reply.value().nodes().nodes(0).name(), "n1");
  }
}

CAF_TEST(a refusal is an answer) {
  fake_node node{[](const proto::Request&) {
    proto::Reply reply;
    reply.mutable_error()->set_code(static_cast<uint32_t>(ec::not_found));
    return reply;
  }};
  client x{quick(node.port())};
  auto reply = x.ask(nodes_request());
  CAF_REQUIRE(reply);
  CAF_CHECK(reply.value().has_error());
}

CAF_TEST(the release of a manager is checked once before the first change) {
  std::atomic<int> checks{0};
  fake_node node{[&checks](const proto::Request& x) {
    checks += x.has_managers() ? 1 : 0;
    // It has started on stored data, and no leader has raised that yet.
    proto::Reply reply;
    reply.mutable_managers()->set_format(oldest_served_format - 1);
    reply.mutable_managers()->set_node(x.client_version());
    reply.set_incomplete("it may be out of date");
    return reply;
  }};
  client x{quick(node.port())};
  auto reply = x.ask(nodes_request());
  CAF_CHECK(reply && is_supported_release(reply.value().managers().node()));
  proto::Request request;
  request.mutable_stop();
  CAF_CHECK(x.ask(request));
  CAF_CHECK_EQUAL(checks.load(), 0);
  request.mutable_cancel();
  CAF_CHECK(x.ask(request) && x.ask(request));
  CAF_CHECK_EQUAL(checks.load(), 1);
}

CAF_TEST(nobody listens) {
  const test::reserved_port closed;
  auto text = error_of_giving_up({"127.0.0.1", closed.number()});
  CAF_CHECK(text.find("nothing is listening") != std::string::npos);
  CAF_CHECK(client_options{}.patience < 5s);
}

CAF_TEST(a name that does not exist) {
  error_of_giving_up({"no-such-host.invalid", 1});
}

CAF_TEST(a server that accepts and says nothing) {
  rude_server server{""};
  auto text = error_of_giving_up({"127.0.0.1", server.port()});
  CAF_CHECK(text.find("does not answer") != std::string::npos);
}

CAF_TEST(a server that talks garbage) {
  rude_server server{"SSH-2.0-OpenSSH_9.2p1 Debian-2+deb12u2 and so on\r\n"};
  auto text = error_of_giving_up({"127.0.0.1", server.port()});
  CAF_CHECK(text.find("not a Coppice manager") != std::string::npos);
}

CAF_TEST(a dial at the end of the patience still waits for the node) {
  rude_server silent{""};
  auto options = quick(silent.port());
  options.patience = 1ms;
  auto begin = clock::now();
  CAF_CHECK(!client{options}.connect());
  CAF_CHECK(clock::now() - begin >= 400ms);
}

CAF_TEST(a node of another protocol version) {
  fake_node node{always("n1"), 0, "coppice-0"};
  client x{quick(node.port())};
  auto why = failure(x);
  CAF_CHECK(why.code == ec::protocol_violation);
  CAF_CHECK(why.message.find("another version") != std::string::npos);
}

CAF_TEST(an actor system that is no manager) {
  fake_node node{always("n1")};
  published_actor other{node, [](caf::event_based_actor*, int) {
                          return caf::behavior{[](int32_t) {}};
                        }};
  client x{quick(other.port)};
  auto why = failure(x);
  CAF_CHECK(why.code == ec::protocol_violation);
  CAF_CHECK(why.message.find("is not a manager") != std::string::npos);
}

CAF_TEST(a node that wants TLS) {
  rude_server server{std::string{"\x15\3\3"} + std::string(29, '\2')};
  client x{quick(server.port())};
  auto why = failure(x);
  CAF_CHECK(why.code == ec::protocol_violation);
  CAF_CHECK(why.message.find("accepts only TLS") != std::string::npos);
}

CAF_TEST(a manager that never greets is left for the next one) {
  rude_server frozen{""};
  fake_node node{always("n2")};
  auto options = quick(frozen.port());
  options.others = {{"127.0.0.1", node.port()}};
  client x{options};
  auto reply = x.ask(nodes_request());
  CAF_REQUIRE(reply);
  CAF_CHECK_EQUAL(reply.value().nodes().nodes(0).name(), "n2");
}

CAF_TEST(an error of CAF fails only its own request) {
  fake_node node{always("n1")};
  published_actor api{
    node, [](api_actor::pointer, int) -> api_actor::behavior_type {
      return {[](const proto::Request& x) -> caf::result<proto::Reply> {
        if (x.has_nodes())
          return caf::make_error(caf::sec::unexpected_message, "and why");
        return nodes_reply("n1");
      }};
    }};
  client x{quick(api.port)};
  auto why = failure(x);
  CAF_CHECK(why.code == ec::protocol_violation);
  CAF_CHECK_EQUAL(why.message, "the node does not understand the request: "
                               "unexpected_message");
  CAF_CHECK(x.ask(proto::Request{}));
}

CAF_TEST(the end of the directory is noticed while the connection stays up) {
  fake_node node{always("n1")};
  published_actor api{
    node, [](api_actor::pointer self, int) -> api_actor::behavior_type {
      return {[self](const proto::Request&) {
        self->quit();
        return self->make_response_promise<proto::Reply>();
      }};
    }};
  client x{quick(api.port)};
  proto::Request stop;
  stop.mutable_stop();
  auto reply = x.ask(stop);
  CAF_REQUIRE(!reply);
  CAF_CHECK(reply.error().code == ec::unreachable);
}

CAF_TEST(an answer from another node is passed on) {
  fake_node leader{always("leader")};
  fake_node node{always("n1")};
  auto dial = [&] {
    return node.system().middleman().remote_actor<api_actor>("127.0.0.1",
                                                             leader.port());
  };
  auto remote = dial();
  // CAF can report a timeout during the handshake, long before the limit.
  if (!remote && remote.error() == caf::sec::connection_timeout)
    remote = dial();
  CAF_REQUIRE(remote);
  published_actor api{
    node,
    [to = *remote](api_actor::pointer self, int) -> api_actor::behavior_type {
      return {[self, to](proto::Request& x) {
        return self->delegate(to, std::move(x));
      }};
    }};
  client x{quick(api.port)};
  auto reply = x.ask(nodes_request());
  CAF_REQUIRE(reply);
  CAF_CHECK_EQUAL(reply.value().nodes().nodes(0).name(), "leader");
}

CAF_TEST(requests and answers of any size arrive whole) {
  fake_node node{
    [](const proto::Request& x) { return nodes_reply(x.list().after()); }};
  client x{quick(node.port())};
  // CAF writes a length in groups of seven bits.
  for (size_t size : {0, 1, 100, 128, 16'384, 3'000'000}) {
    proto::Request request;
    request.mutable_list()->set_after(std::string(size, 'x'));
    auto reply = x.ask(request);
    CAF_REQUIRE(reply);
    CAF_CHECK(reply.value().nodes().nodes(0).name() == request.list().after());
  }
}

CAF_TEST(an idle connection sends heartbeats) {
  basp_codec codec{{app_identifier, {}, 500ms}, 1s};
  auto kind_sent_at = [&](link_codec::time now) {
    auto bytes = codec.take_output(now);
    return bytes.empty() ? net::frame_kind::invalid
                         : net::frame_header::read(bytes).kind;
  };
  CAF_CHECK(kind_sent_at(1s) == net::frame_kind::client_handshake);
  CAF_CHECK(kind_sent_at(1'499ms) == net::frame_kind::invalid);
  CAF_CHECK(kind_sent_at(1'500ms) == net::frame_kind::heartbeat);
  CAF_CHECK(kind_sent_at(1'999ms) == net::frame_kind::invalid);
  CAF_CHECK(kind_sent_at(2s) == net::frame_kind::heartbeat);
}

CAF_TEST(the query that a node sends to each new peer is answered) {
  fake_node node{always("n1")};
  auto line = connect_to_any(resolve_host("127.0.0.1", node.port()).value(),
                             clock::now() + 20s);
  auto fd = line.socket.get();
  auto own_id = caf::make_node_id(1, std::string(40, '1'));
  basp_codec codec{{app_identifier, *own_id, 1h}, 0s};
  std::vector<link_codec::answer> answers;
  // The client sends no request, so its only message is that answer.
  for (auto out = codec.take_output(0s);
       out.find("@strong_actor_ptr") == std::string::npos;
       out = codec.take_output(0s)) {
    static_cast<void>(send(fd, out.data(), out.size(), MSG_NOSIGNAL));
    char bytes[4096];
    pollfd input{fd, POLLIN, 0};
    CAF_REQUIRE_EQUAL(poll(&input, 1, 20'000), 1);
    auto n = read(fd, bytes, sizeof(bytes));
    CAF_REQUIRE_GREATER(n, 0); // The node hangs up after a silence.
    CAF_REQUIRE(codec.receive({bytes, static_cast<size_t>(n)}, 0s, answers));
  }
}

CAF_TEST(a node that lives but does not answer) {
  fake_node node{[](const proto::Request&) { return std::nullopt; }};
  auto options = quick(node.port());
  options.patience = 4s;
  options.answer = 100ms;
  client x{options};
  CAF_CHECK(failure(x).code == ec::deadline_exceeded);
}

CAF_TEST(a node that does not lead yet is asked again) {
  std::atomic<int> asked{0};
  fake_node node{[&asked](const proto::Request&) {
    if (++asked > 2)
      return nodes_reply("n1");
    proto::Reply reply;
    reply.mutable_error()->set_code(static_cast<uint32_t>(ec::not_leader));
    return reply;
  }};
  client x{quick(node.port())};
  auto reply = x.ask(nodes_request());
  CAF_REQUIRE(reply);
  CAF_CHECK(!reply.value().has_error());
  CAF_CHECK_EQUAL(asked.load(), 3);
}

CAF_TEST(a regeneration waits for a leader but is not asked for twice) {
  std::atomic<int> asked{0};
  fake_node node{test::of_this_release([&asked](const proto::Request&) {
    proto::Reply reply;
    // The second time, nobody knows whether it begins.
    reply.mutable_error()->set_code(static_cast<uint32_t>(
      ++asked == 1 ? ec::not_leader : ec::deadline_exceeded));
    return reply;
  })};
  client x{quick(node.port())};
  proto::Request request;
  request.mutable_regenerate()->set_target("n1");
  auto reply = x.ask(request);
  CAF_REQUIRE(reply);
  CAF_CHECK_EQUAL(reply.value().error().code(),
                  static_cast<uint32_t>(ec::deadline_exceeded));
  CAF_CHECK_EQUAL(asked.load(), 2);
}

CAF_TEST(what a worker did not answer in time is not asked again) {
  std::atomic<int> asked{0};
  fake_node node{[&asked](const proto::Request&) {
    ++asked;
    proto::Reply reply;
    reply.mutable_error()->set_code(
      static_cast<uint32_t>(ec::deadline_exceeded));
    return reply;
  }};
  client x{quick(node.port())};
  proto::Request log;
  log.mutable_log()->set_id("1.1.1");
  auto reply = x.ask(log);
  CAF_REQUIRE(reply);
  CAF_CHECK(reply.value().has_error());
  CAF_CHECK_EQUAL(asked.load(), 1);
}

CAF_TEST(a batch of which a part is in doubt is submitted again) {
  std::atomic<int> asked{0};
  fake_node node{test::of_this_release([&asked](const proto::Request&) {
    proto::Reply reply;
    auto* first = reply.mutable_submit()->add_items();
    first->set_id("1.1.1");
    first->set_duplicate(asked > 0);
    auto* second = reply.mutable_submit()->add_items();
    if (++asked == 1)
      second->mutable_error()->set_code(
        static_cast<uint32_t>(ec::deadline_exceeded));
    else
      second->set_id("1.1.2");
    return reply;
  })};
  client x{quick(node.port())};
  proto::Request request;
  request.mutable_submit()->add_specs();
  request.mutable_submit()->add_specs();
  auto reply = x.ask(request);
  CAF_REQUIRE(reply);
  CAF_CHECK(!reply.value().submit().items(0).duplicate());
  CAF_CHECK_EQUAL(reply.value().submit().items(1).id(), "1.1.2");
  CAF_CHECK_EQUAL(asked.load(), 2);
}

CAF_TEST(a manager that is cut off from the leader of one shard is left) {
  std::atomic<int> asked{0};
  // It always answers for one of the shards only.
  fake_node cut_off{test::of_this_release([&asked](const proto::Request&) {
    ++asked;
    proto::Reply reply;
    reply.mutable_submit()->add_items()->set_id("1.1.1");
    reply.mutable_submit()->add_items()->mutable_error()->set_code(
      static_cast<uint32_t>(ec::not_leader));
    return reply;
  })};
  fake_node other{[](const proto::Request&) {
    proto::Reply reply;
    reply.mutable_submit()->add_items()->set_id("1.1.1");
    reply.mutable_submit()->add_items()->set_id("2.1.1");
    return reply;
  }};
  auto options = quick(cut_off.port());
  options.others = {{"127.0.0.1", other.port()}};
  // A dial that times out makes the client skip that manager's turn.
  auto failed_dials = 0;
  client x{options};
  x.on_trouble([&failed_dials](const error& why) {
    if (why.code == ec::unreachable)
      ++failed_dials;
  });
  proto::Request request;
  request.mutable_submit()->add_specs();
  request.mutable_submit()->add_specs();
  auto reply = x.ask(request);
  CAF_REQUIRE(reply);
  CAF_CHECK_EQUAL(reply.value().submit().items(1).id(), "2.1.1");
  CAF_CHECK(std::abs(asked.load() - 1) <= failed_dials);
}

CAF_TEST(a node that dies in the middle is asked again when it is back) {
  const test::reserved_port reserved;
  auto port = reserved.number();
  test::event asked;
  auto node = std::make_unique<fake_node>(
    [&asked](const proto::Request& x) {
      if (x.has_list()) // The first contact.
        return std::optional{proto::Reply{}};
      asked.set();
      return std::optional<proto::Reply>{};
    },
    port);
  client x{quick(port)};
  proto::Request first;
  first.mutable_list();
  CAF_REQUIRE(x.ask(first));
  std::atomic<int> troubles{0};
  x.on_trouble([&troubles](const error&) { ++troubles; });
  std::thread restart{[&] {
    asked.wait();
    node.reset();
    node = std::make_unique<fake_node>(always("n1, again"), port);
  }};
  auto reply = x.ask(nodes_request());
  restart.join();
  CAF_REQUIRE(reply);
  CAF_CHECK_EQUAL(reply.value().nodes().nodes(0).name(), "n1, again");
  CAF_CHECK_GREATER(troubles.load(), 0);
}

CAF_TEST(what must not happen twice is not asked again) {
  const test::reserved_port reserved;
  auto port = reserved.number();
  test::event asked;
  std::atomic<int> again{0};
  auto node = std::make_unique<fake_node>(
    [&asked](const proto::Request&) {
      asked.set();
      return std::optional<proto::Reply>{};
    },
    port);
  client x{quick(port)};
  std::thread restart{[&] {
    asked.wait();
    node.reset();
    node = std::make_unique<fake_node>(
      [&again](const proto::Request&) {
        ++again;
        return proto::Reply{};
      },
      port);
  }};
  proto::Request stop;
  stop.mutable_stop();
  auto reply = x.ask(stop);
  restart.join();
  CAF_CHECK(!reply);
  CAF_CHECK_EQUAL(again.load(), 0);
}

CAF_TEST(several requests are on their way at once) {
  fake_node node{[](const proto::Request& x) {
    proto::Reply reply;
    reply.mutable_list()->set_next(x.list().after());
    return reply;
  }};
  client x{quick(node.port())};
  CAF_REQUIRE(x.connect());
  std::vector<client::call_ptr> calls;
  for (int i = 0; i < 20; ++i) {
    proto::Request request;
    request.mutable_list()->set_after(std::to_string(i));
    calls.push_back(x.begin(std::move(request)));
  }
  for (int i = 0; i < 20; ++i) {
    auto reply = x.finish(calls[static_cast<size_t>(i)]);
    CAF_REQUIRE(reply);
    CAF_CHECK_EQUAL(reply.value().list().next(), std::to_string(i));
  }
}

CAF_TEST(idempotency keys never repeat and only grow) {
  std::vector<std::string> keys;
  for (int i = 0; i < 1'000; ++i)
    keys.push_back(make_idempotency_key());
  auto no_growth
    = std::adjacent_find(keys.begin(), keys.end(), std::greater_equal<>{});
  CAF_CHECK(no_growth == keys.end());
}
