// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/middleman.hpp"

#include "actors/links/guarded_scribe.hpp"
#include "actors/links/tcp_dial.hpp"
#include "actors/messages.hpp"
#include "runtime/os/peer_account.hpp"
#include "tls/dial.hpp"

#include <caf/actor_cast.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/make_counted.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <random>
#include <string>
#include <utility>
#include <vector>

// CAF identifies a node by hardware addresses and process id. Two containers
// may share both, and then each mistakes the other for itself. The linker
// prefers this definition to libcaf_core's; it is in this file so that all
// callers of `configure` get it.
namespace caf::detail {

unsigned get_process_id();

unsigned get_process_id() {
  static const unsigned id = [] {
    std::random_device entropy;
    unsigned x = 0;
    while (x == 0)
      x = entropy();
    return x;
  }();
  return id;
}

} // namespace caf::detail

namespace coppice::net {

namespace {

/// Number of messages that an actor handles before it is another one's turn.
constexpr size_t max_throughput = 300;

using caf::io::network::default_multiplexer;

/// Minimum time for a handshake, however short the time for dialling is.
constexpr std::chrono::milliseconds least_handshake{1'000};

tls::link plain_link(int fd) {
  return {unique_fd{fd}, tls::session{fd}};
}

class middleman : public caf::io::middleman_actor_impl {
public:
  middleman(caf::actor_config& cfg, caf::actor broker,
            std::chrono::milliseconds deadline, dial_security security)
    : middleman_actor_impl(cfg, std::move(broker)),
      deadline_(deadline),
      security_(std::move(security)) {}

  const char* name() const override {
    return "middleman";
  }

protected:
  caf::expected<caf::io::scribe_ptr> connect(const std::string& host,
                                             uint16_t port) override {
    auto complain = [tell = security_.complain,
                     address = host + ':' + std::to_string(port)](auto why) {
      if (tell)
        tell(address, why);
    };
    auto& keys = security_.keys;
    auto line = dial(host, port, keys != nullptr);
    if (!line && line.error().code == ec::conflict && keys->takes_plain())
      line = dial(host, port, false);
    if (!line) {
      if (line.error().code != ec::unreachable)
        complain(line.error().message);
      return caf::make_error(caf::sec::cannot_connect_to_node,
                             line.error().message);
    }
    return caf::io::scribe_ptr{
      caf::make_counted<guarded_scribe>(multiplexer(), std::move(line.value()),
                                        frame_guard::side::dialled, complain)};
  }

private:
  /// @returns The errors of `tls::session::failure`.
  result<tls::link> dial(const std::string& host, uint16_t port,
                         bool with_tls) const {
    auto fd = COPPICE_TRY(tcp_dial(host, port, deadline_));
    auto line = plain_link(fd);
    if (!with_tls) {
      auto okay = security_.is_insecure ? ok() : check_dialled_account(fd);
      if (okay)
        return line;
      auto why = okay.error();
      if (why.code == ec::protocol_violation)
        why.message
          += "; nodes of different accounts need TLS or node.insecure";
      return why;
    }
    auto& keys = *security_.keys;
    line.io = {keys.get()->for_cluster, fd, tls::node_protocol};
    auto end
      = tls::deadline::clock::now() + std::max(deadline_, least_handshake);
    COPPICE_TRY(tls::greet(line.io, end));
    COPPICE_TRY(keys.admit(line.io, tls::node_protocol));
    line.io.read_ahead();
    return line;
  }

  /// CAF has no other one, except in its own tests.
  default_multiplexer& multiplexer() {
    return static_cast<default_multiplexer&>(system().middleman().backend());
  }

  std::chrono::milliseconds deadline_;
  dial_security security_;
};

} // namespace

void configure(caf::actor_system_config& cfg, liveness x) {
  cfg.set("middleman.heartbeat-interval", caf::timespan{x.heartbeat})
    .set("middleman.connection-timeout", caf::timespan{x.timeout})
    .set("middleman.app-identifiers", std::vector<std::string>{app_identifier})
    .set("scheduler.max-throughput", max_throughput);
}

caf::io::middleman_actor spawn_middleman(caf::actor_system& sys,
                                         std::chrono::milliseconds deadline,
                                         dial_security security) {
  auto broker
    = sys.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  auto hdl = sys.spawn<middleman, caf::detached + caf::hidden>(
    broker, deadline, std::move(security));
  return caf::actor_cast<caf::io::middleman_actor>(hdl);
}

void adopt(caf::actor_system& sys, tls::link line, uint16_t port,
           const caf::strong_actor_ptr& whom,
           const std::set<std::string>& interface) {
  auto& io = sys.middleman();
  caf::io::scribe_ptr connection = caf::make_counted<guarded_scribe>(
    static_cast<default_multiplexer&>(io.backend()), std::move(line),
    frame_guard::side::accepted);
  caf::anon_send(io.named_broker<caf::io::basp_broker>(caf::atom("BASP")),
                 caf::publish_atom::value, std::move(connection), port, whom,
                 interface);
}

} // namespace coppice::net
