// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/links/node_prober.hpp"
#include "actors/messages.hpp"
#include "actors/node_news.hpp"
#include "actors/observed.hpp"
#include "gateway/forward/reach_probes.hpp"
#include "gateway/upstream/route_table.hpp"

#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

namespace coppice {

/// REQUEST_FORWARDER: knows where the services run.
using request_forwarder_actor = caf::typed_actor<caf::reacts_to<node_news>>;

/// REQUEST_FORWARDER with its messages to itself.
using request_forwarder_impl = request_forwarder_actor::extend<
  caf::reacts_to<atom::tick>, caf::reacts_to<atom::dial>,
  caf::reacts_to<atom::dial, std::string, uint64_t, bool>,
  caf::reacts_to<caf::put_atom, uint64_t>>;

/// Start options of REQUEST_FORWARDER.
struct request_forwarder_options {
  api_actor cluster;
  /// Name of this node if it is a gateway, which reports whom it cannot reach.
  std::string gateway;
  net::node_prober probe;
  /// Called with the routes, at first and whenever they change.
  std::function<void(forward::route_table_ptr)> publish;
  /// File that keeps the services for the next start.
  std::filesystem::path file;

  /// A predecessor has published routes, which may be newer than the file. They
  /// stay until a manager answers.
  bool is_restart = false;
  /// How long a manager may hold a poll while nothing changes.
  std::chrono::milliseconds wait{10'000};
  /// Pause before it asks again if nobody could answer.
  std::chrono::milliseconds pause{200};
  /// The file is written once no news has followed for this long: during a
  /// write, which may take long on a slow disk, no news is handled.
  std::chrono::milliseconds save_after{1'000};
};

/// The state of REQUEST_FORWARDER. Follows the services at a manager and makes
/// routes of them. While no manager answers, it keeps what it knows.
struct request_forwarder_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit request_forwarder_state(request_forwarder_impl::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_news(const node_news& x);

  /// Polls where the services are.
  void ask();

  /// Dials the nodes that are due.
  void on_probe();

  void on_probed(const worker_key& node, bool is_reached);

  // -- parts of the handlers --------------------------------------------------

  proto::Request question(std::chrono::milliseconds wait) const;

  /// Loads what the last start knew.
  void load();

  void save() const;

  void on_reply(proto::Reply& x, caf::actor_clock::time_point asked);

  /// Asks again after a pause.
  void again();

  void publish();

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "request_forwarder";

  request_forwarder_impl::pointer self;

  request_forwarder_options options;

  /// Version that a manager gave last; 0 if none has answered since this start.
  uint64_t known = 0;

  proto::ServicesReply services;

  forward::reach_probes probes;

  /// Nodes that are down, with the incarnation of their last start.
  std::map<std::string, uint64_t> down;
};

/// Follows where the services are.
/// @param self The actor itself. It writes a file, so spawn it with
///             `caf::detached` outside of tests.
request_forwarder_impl::behavior_type request_forwarder(
  observed_pointer<request_forwarder_impl, request_forwarder_state> self,
  request_forwarder_options options);

/// Describes the state for `coppice inspect`.
std::string inspect_state(const request_forwarder_state& x);

} // namespace coppice
