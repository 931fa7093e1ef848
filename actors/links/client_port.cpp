// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/client_port.hpp"

#include "actors/atoms.hpp"
#include "actors/links/guarded_scribe.hpp"
#include "actors/replies.hpp"
#include "proto/client.pb.h"
#include "runtime/access/client_rights.hpp"
#include "runtime/link/paced_frames.hpp"
#include "runtime/text/task_token.hpp"

#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/system_messages.hpp>
#include <caf/make_counted.hpp>
#include <caf/stateful_actor.hpp>

#include <chrono>
#include <string>
#include <utility>

namespace coppice::net {

namespace {

/// Interval between heartbeats, which let the client distinguish a long poll
/// from a frozen node.
constexpr std::chrono::milliseconds client_heartbeat{500};

/// Maximum number of unanswered requests of one connection.
constexpr size_t max_open_client_requests = 256;

/// A client that leaves so many bytes unread loses its connection.
constexpr size_t max_unread_reply_bytes = 2 * max_frame_bytes;

struct client_port_state {
  explicit client_port_state(caf::io::broker* selfptr) : self(selfptr) {}

  void on_input(const std::vector<char>& bytes) {
    frames.input.append({bytes.data(), bytes.size()});
    for (;;) {
      auto next = frames.next(link_time());
      if (next && !next.value())
        return flush();
      if (!next || next.value()->number() == 0)
        return self->quit();
      on_request(next.value()->number(), *next.value()->mutable_request());
    }
  }

  void on_request(uint64_t number, proto::Request& x) {
    if (open_requests == max_open_client_requests)
      return answer(
        number, refusal(ec::overloaded, "too many requests are in progress"));
    x.clear_from_task();
    if (client.role() != proto::TOKEN_ROLE_UNKNOWN || x.task_token().empty())
      return admit(number, client, x);
    // A sign-in or a renewed credential would outlast the attempt that the
    // token belongs to.
    if (x.has_sign_in() || x.has_renew())
      return answer(number, refusal(ec::forbidden, "a task cannot sign in"));
    auto token = std::exchange(*x.mutable_task_token(), {});
    x.set_from_task(task_in_token(token));
    if (token == task_token && self->clock().now() < task_token_trusted_until)
      return admit(number, task_owner, x);
    check_task_token(number, std::move(token), std::move(x));
  }

  /// Authenticates a request by its task token. A command that runs under its
  /// owner's uid has no rights without that token.
  void check_task_token(uint64_t number, std::string token, proto::Request x) {
    proto::Request check;
    check.mutable_check_token()->set_token(token);
    ++open_requests;
    self->request(contacts.cluster, caf::infinite, std::move(check))
      .then(
        [this, number, token, x](proto::Reply& reply) mutable {
          --open_requests;
          if (reply.has_error())
            return answer(number, std::move(reply));
          task_token = token;
          task_token_trusted_until = self->clock().now() + task_token_trust;
          task_owner.set_kind(proto::Identity::CLIENT);
          task_owner.set_name(reply.check_token().owner());
          task_owner.set_role(reply.check_token().role());
          task_owner.set_fleet(client.fleet());
          admit(number, task_owner, x);
        },
        [this](const caf::error&) { self->quit(); });
  }

  /// Forwards request *number* if *who* may make it, and refuses it otherwise.
  void admit(uint64_t number, const proto::Identity& who, proto::Request& x) {
    if (auto admitted = admit_request(who, x); !admitted)
      return answer(number, refusal(admitted.error()));
    ++open_requests;
    forward(number, x.has_stop() ? contacts.directory : contacts.cluster, x);
  }

  void forward(uint64_t number, const api_actor& to, proto::Request& x) {
    // If no manager answers a request for the node list, fall back to this
    // node's own view.
    auto again = x.has_nodes() && to != contacts.directory ? std::optional{x}
                                                           : std::nullopt;
    // No timeout: both contacts always reply in time, and the client has its
    // own deadline.
    self->request(to, caf::infinite, std::move(x))
      .then(
        [this, number, again](proto::Reply& reply) mutable {
          if (again && reply.has_error())
            return forward(number, contacts.directory, *again);
          --open_requests;
          if (reply.has_stop())
            reply.mutable_stop()->set_is_forwarded(reply.stop().node()
                                                   != contacts.node);
          censor_reply(client.role(), reply);
          answer(number, std::move(reply));
        },
        [this](const caf::error&) { self->quit(); });
  }

  void answer(uint64_t number, proto::Reply reply) {
    proto::NodeFrame frame;
    frame.set_number(number);
    *frame.mutable_reply() = std::move(reply);
    send(std::move(frame));
  }

  void send(proto::NodeFrame x) {
    auto number = x.number();
    if (auto fits = frames.send(std::move(x), link_time()); !fits)
      return answer(number, refusal(fits.error()));
    flush();
  }

  void flush() {
    auto bytes = std::exchange(frames.output, {});
    if (self->wr_buf(connection).size() + frames.held()
        > max_unread_reply_bytes)
      return self->quit();
    self->write(connection, bytes.size(), bytes.data());
    self->flush(connection);
  }

  static constexpr const char* name = "client_port";

  caf::io::broker* self;
  caf::io::connection_handle connection;
  proto::Identity client;
  /// Cache of the last valid task token: the token, its owner, and when to
  /// verify it again.
  std::string task_token;
  proto::Identity task_owner;
  caf::actor_clock::time_point task_token_trusted_until;

  client_port_contacts contacts;
  paced_frames<proto::NodeFrame, proto::ClientFrame> frames{false};
  size_t open_requests = 0;
};

caf::behavior
client_port(caf::stateful_actor<client_port_state, caf::io::broker>* self,
            const caf::io::scribe_ptr& connection,
            const proto::Identity& client,
            const client_port_contacts& contacts) {
  self->state.connection = connection->hdl();
  self->state.client = client;
  self->state.contacts = contacts;
  self->add_scribe(connection);
  self->configure_read(connection->hdl(),
                       caf::io::receive_policy::at_most(16 << 10));
  self->delayed_send(self, client_heartbeat, atom::tick::value);
  return {
    [self](const caf::io::new_data_msg& x) { self->state.on_input(x.buf); },
    [self](const caf::io::connection_closed_msg&) { self->quit(); },
    [self](atom::tick) {
      self->delayed_send(self, client_heartbeat, atom::tick::value);
      self->state.send({});
    },
  };
}

} // namespace

void serve_client(caf::actor_system& sys, tls::link line,
                  const proto::Identity& client,
                  client_port_contacts contacts) {
  auto& io = sys.middleman();
  caf::io::scribe_ptr connection = caf::make_counted<guarded_scribe>(
    static_cast<caf::io::network::default_multiplexer&>(io.backend()),
    std::move(line), std::nullopt);
  io.spawn_broker(client_port, std::move(connection), client,
                  std::move(contacts));
}

} // namespace coppice::net
