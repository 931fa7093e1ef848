// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/messages.hpp"
#include "actors/node_news.hpp"
#include "actors/observed.hpp"
#include "runtime/trigger/firing_board.hpp"

#include <caf/actor_clock.hpp>
#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace coppice {

/// The TRIGGER_HOST, including its messages to itself.
using trigger_host_impl = node_listener::extend<caf::reacts_to<atom::tick>,
                                                // Asks the cluster what is new.
                                                caf::reacts_to<atom::review>>;

/// Start options of the TRIGGER_HOST.
struct trigger_host_options {
  std::string node;
  registration_check is_registered = [] { return true; };
  /// The real cluster.
  api_actor cluster;
  /// Starts the node's own cluster and returns the actor that answers for it;
  /// invalid if that fails.
  std::function<api_actor()> begin;
  /// Whether an earlier incarnation of the node had its own cluster.
  bool has_begun = false;
  std::shared_ptr<firing_board> board;
  /// How long the cluster may delay its answer while there is no news.
  std::chrono::milliseconds wait{2'000};
  /// How long a node that starts waits for the changes that it missed.
  std::chrono::milliseconds patience{5'000};
  /// Pause before a failed request is retried.
  std::chrono::milliseconds pause{500};
  /// Pause before a failed start of the node's own cluster is retried.
  std::chrono::milliseconds repair{60'000};
  /// Interval between checks for triggers that have ended.
  std::chrono::milliseconds tick{500};
};

/// State of the TRIGGER_HOST: keeps the definitions of a node's own cluster in
/// sync with the real one, forwards events, and reports what came of triggers.
/// While no manager answers, the node's own cluster carries on.
struct trigger_host_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit trigger_host_state(trigger_host_impl::pointer selfptr)
    : self(selfptr) {}

  // -- initialization ---------------------------------------------------------

  void init(trigger_host_options xs);

  // -- handlers ---------------------------------------------------------------

  void on_nodes(const node_news& x);

  /// Tells the board which workers count. That changes with time, too.
  void count_workers();

  /// Reports what has ended.
  void on_tick();

  void follow();

  // -- parts of the handlers --------------------------------------------------

  void on_news(const proto::Reply& x);

  /// Passes news from the real cluster to the node's own one.
  void mirror(const proto::FollowReply& x);

  void report(const proto::MirrorReply& x);

  void again() {
    self->delayed_send(self, options.pause, atom::review::value);
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "trigger_host";

  trigger_host_impl::pointer self;

  trigger_host_options options;

  /// The node's own cluster; invalid until there is a trigger.
  api_actor own;

  /// Known nodes by name.
  std::map<std::string, node_entry> nodes;

  /// Version of the definitions that the node has, see FollowRequest.
  uint64_t known = 0;

  std::string after;

  /// Why the node's own cluster refused the last news, so it is logged once.
  std::string refused;

  /// Version of the first page of a listing.
  uint64_t listed = 0;

  /// Last event that was passed on; 0 until the node's own cluster tells it.
  uint64_t seen_event = 0;

  /// Whether the node's own cluster has told `seen_event`.
  bool has_seen = false;

  bool reports = false;

  caf::actor_clock::time_point alone_from;

  caf::actor_clock::time_point next_count = caf::actor_clock::time_point::max();
};

/// Lets a node start triggers by itself. It opens files, so spawn it with
/// `caf::detached` outside of tests.
/// @param self The actor itself.
trigger_host_impl::behavior_type
trigger_host(observed_pointer<trigger_host_impl, trigger_host_state> self,
             trigger_host_options options);

} // namespace coppice
