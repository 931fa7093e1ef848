// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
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
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// WORKER_LINK: finds managers for a node that has none.
using worker_link_actor
  = manager_finder::extend<caf::reacts_to<node_news>,
                           caf::reacts_to<atom::dial, std::string, uint64_t>>;

/// Start options of WORKER_LINK.
struct worker_link_options {
  /// Managers in the config file, which are dialled first.
  std::vector<host_port> managers;
  /// Deadline for dialling one manager, handshake included.
  std::chrono::milliseconds patience{3'000};
  /// How long a manager that does not answer delays the next one.
  std::chrono::milliseconds head_start{250};
  /// Any number; chooses the `home_manager` among *managers*.
  size_t home = 0;
  /// Creates a middleman that dials one address; see `net::spawn_middleman`.
  std::function<caf::io::middleman_actor()> make_dialler;
};

/// The state of WORKER_LINK.
struct worker_link_state {
  // -- member types -----------------------------------------------------------

  /// A caller that waits for a manager.
  struct search {
    caf::typed_response_promise<directory_actor> answer;
    std::string group;
    std::deque<host_port> untried{};
    /// Whether it waits for a dial that is not overdue.
    bool has_hope = false;
    /// Set once a dial has failed.
    caf::error failure{};
  };

  /// The way to one address. Its middleman blocks while it dials.
  struct line {
    caf::io::middleman_actor middleman;
    /// Number of the dial under way; 0 if there is none.
    uint64_t dial = 0;
    /// Whether that has used up its head start.
    bool is_overdue = false;
    std::set<uint64_t> searches;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit worker_link_state(worker_link_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  /// Dials the managers in turn, beginning after the last one dialled for the
  /// same group. Returns the first that answers, or else the last error. CAF
  /// keeps one connection to each, whoever asks for it.
  caf::result<directory_actor> dial(const std::string& group);

  /// Ends the head start of a dial.
  void on_overdue(const std::string& address, uint64_t number);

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

  /// Dials the next managers of a search, or gives it up.
  void go_on(uint64_t number);

  /// Returns the line to *address*, with a dial under way.
  line& dialling(const host_port& address);

  /// Tells the searches that wait for a dial how it has ended.
  void settle(const host_port& address,
              const caf::expected<directory_actor>& found);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "worker_link";

  worker_link_actor::pointer self;

  worker_link_options options;

  /// Managers that the cluster has named, by node.
  std::map<std::string, host_port> learned;

  /// All known managers.
  std::vector<host_port> managers;

  /// By address.
  std::map<std::string, line> lines;

  std::map<uint64_t, search> searches;

  /// Last number of a search or a dial.
  uint64_t last_number = 0;

  /// Index of the next manager to dial, by group.
  std::map<std::string, size_t> turns;
};

/// Dials the managers of a worker. Never blocks, because its middlemen do.
/// @param self The actor itself.
/// @param options Must name at least one manager.
worker_link_actor::behavior_type
worker_link(observed_pointer<worker_link_actor, worker_link_state> self,
            worker_link_options options);

} // namespace coppice
