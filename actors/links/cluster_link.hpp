// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/observed.hpp"
#include "runtime/health/known_cluster.hpp"

#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// CLUSTER_LINK's message to itself: repeats a request.
struct link_retry {
  uint64_t number = 0;
};

/// CLUSTER_LINK's message to itself: ends the wait for a manager.
struct link_give_up {
  uint64_t number = 0;
};

/// CLUSTER_LINK: forwards requests from any part of a node to the cluster. That
/// is all the other parts know of it.
using cluster_link_impl
  = api_actor::extend<caf::reacts_to<link_retry>, caf::reacts_to<link_give_up>,
                      // Sends the submits that wait for each other.
                      caf::reacts_to<caf::flush_atom>,
                      // Looks for a manager again.
                      caf::reacts_to<caf::connect_atom>>;

/// Start options of CLUSTER_LINK.
struct cluster_link_options {
  /// Finds managers to ask.
  manager_finder finder;
  /// Maximum time for an answer, once a manager was asked.
  std::chrono::milliseconds answer{28'000};
  /// How long to retry while nobody leads or can be reached; longer than an
  /// election.
  std::chrono::milliseconds patience{5'000};
  /// Pauses between retries, doubled from the first to the last.
  std::chrono::milliseconds first_pause{25};
  std::chrono::milliseconds last_pause{200};

  known_cluster cluster_id = make_known_cluster();
};

/// The state of CLUSTER_LINK. It retries as the client library does: where that
/// may help and is safe. Every request is answered, at worst with a refusal.
struct cluster_link_state {
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  enum class phase {
    searching, ///< No manager is known yet.
    asked,     ///< A manager has the request.
    pausing,   ///< It is sent after a pause.
  };

  /// A request that has not been answered.
  struct question {
    proto::Request request;
    caf::typed_response_promise<proto::Reply> answer;
    /// The answer to the previous try, if that was refused.
    proto::Reply earlier;
    phase at = phase::searching;
    /// Manager that was asked last.
    caf::actor_addr whom;
    /// Number of the latest try; answers to earlier ones are ignored.
    uint32_t attempt = 0;
    bool gives_up = false;
    caf::actor_clock::time_point patience_ends;
    ms pause{0};
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit cluster_link_state(cluster_link_impl::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  void on_retry(uint64_t number);

  void on_give_up(uint64_t number);

  void on_connect();

  /// Sends the submits in `gathered`.
  void flush();

  void on_down(const caf::down_msg& x);

  // -- parts of the handlers --------------------------------------------------

  void on_manager(directory_actor x);

  void gather(uint64_t number, const std::string& key);

  void attempt(uint64_t number);

  /// Sends one request, or several submits as one. Each is repeated by itself.
  /// @pre A manager is known.
  void send(const std::vector<uint64_t>& numbers);

  void on_reply(uint64_t number, proto::Reply& x);

  void on_error(uint64_t number, const caf::error& why);

  /// Looks for another manager, which may know better. The previous one may
  /// still answer its other requests.
  void look_elsewhere(const question& x);

  /// Returns whether this is the latest try of an open request.
  bool is_current(uint64_t number, uint32_t attempt) const;

  /// Repeats a request after a pause.
  /// @returns False if it has taken too long.
  bool again(uint64_t number, question& x);

  /// Ends requests for tasks whose client has stopped waiting.
  void forget(const proto::Request& recall);

  void settle(uint64_t number, proto::Reply x);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "cluster_link";

  cluster_link_impl::pointer self;

  cluster_link_options options;

  /// Manager that is asked and monitored; invalid while one is looked for.
  api_actor directory;

  /// From this time on, a read of files asks for the node's own manager.
  caf::actor_clock::time_point homing_at;

  bool wants_home = false;

  bool connecting = false;

  std::map<uint64_t, question> open;

  /// Submits that came while another was unanswered, by their `sharing_key`.
  std::map<std::string, std::vector<uint64_t>> gathered;

  size_t submits_in_flight = 0;

  uint64_t last_question = 0;
};

/// Forwards requests to the cluster.
/// @param self The actor itself.
cluster_link_impl::behavior_type
cluster_link(observed_pointer<cluster_link_impl, cluster_link_state> self,
             cluster_link_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::link_retry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::link_give_up)
