// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/node_news.hpp"
#include "actors/observed.hpp"
#include "config/node/node_config.hpp"

#include <caf/atom.hpp>
#include <caf/io/middleman_actor.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// WORKER_LINK: finds managers for a node that has none.
using worker_link_actor = manager_finder::extend<caf::reacts_to<node_news>>;

/// Start options of WORKER_LINK.
struct worker_link_options {
  /// Managers in the config file, which are dialled first.
  std::vector<host_port> managers;
  /// Deadline for dialling one manager, handshake included.
  std::chrono::milliseconds patience{3'000};
};

/// The state of WORKER_LINK.
struct worker_link_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit worker_link_state(worker_link_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  /// Dials the managers in turn, beginning after the last one dialled for the
  /// same group. Returns the first that answers, or else the last error. CAF
  /// keeps one connection to each, whoever asks for it.
  caf::result<directory_actor> dial(const std::string& group);

  /// Learns of managers that the config file does not name.
  void on_nodes(const node_news& x);

  // -- parts of the handlers --------------------------------------------------

  /// Asks a manager for the others, unless the node list has named some. Only
  /// registered nodes get that list, and only the leader of the cluster group
  /// registers them.
  void ask_for_others(const directory_actor& x);

  /// Records the address of a manager.
  void learn(const std::string& node, const std::string& address);

  /// Merges the managers in the config file with those learned since.
  void update_managers();

  /// Dials the next manager, and up to *left* others after it.
  void dial_next(caf::typed_response_promise<directory_actor> promise,
                 const std::string& group, size_t left);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "worker_link";

  worker_link_actor::pointer self;

  worker_link_options options;

  /// Managers that the cluster has named, by node.
  std::map<std::string, host_port> learned;

  /// All known managers.
  std::vector<host_port> managers;

  caf::io::middleman_actor middleman;

  /// Index of the next manager to dial, by group.
  std::map<std::string, size_t> turns;
};

/// Dials the managers of a worker. Never blocks, because *middleman* does.
/// @param self The actor itself.
/// @param options Must name at least one manager.
/// @param middleman Dials; see `net::spawn_middleman`. WORKER_LINK owns it.
worker_link_actor::behavior_type
worker_link(observed_pointer<worker_link_actor, worker_link_state> self,
            worker_link_options options, caf::io::middleman_actor middleman);

} // namespace coppice
