// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/health/health_messages.hpp"
#include "actors/links/node_prober.hpp"
#include "actors/observed.hpp"
#include "runtime/health/node_list.hpp"
#include "storage/rows/cluster_identity.hpp"
#include "storage/tables/tables.hpp"

#include <caf/actor_clock.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace coppice {

/// Result of a try to connect to a node.
struct node_probe {
  worker_key start;
  /// See `information_centre_state::dialling`; 0 if this only checks whether
  /// the node can be reached.
  uint64_t number;
  net::probe_result result;
};

/// The INFORMATION_CENTRE with its messages to itself.
using information_centre_impl = local_information_centre_actor::extend<
  caf::reacts_to<node_probe>, caf::reacts_to<atom::dial, worker_key, uint64_t>,
  caf::reacts_to<atom::dispatch>, caf::reacts_to<atom::flush>,
  caf::reacts_to<atom::tick>>;

/// Start options of the INFORMATION_CENTRE.
struct information_centre_options {
  std::string cluster = "coppice";
  health_limits limits;
  brake_limits brake;
  /// Tries to connect to a node. Without it, nobody is ever proven to be gone.
  net::node_prober probe;
  /// First and longest pause between tries to connect to a node whose
  /// connection was lost; it doubles.
  std::chrono::milliseconds probe_min{5};
  std::chrono::milliseconds probe_max{500};
  /// The same for a node that has never been reached.
  std::chrono::milliseconds verify_min{1'000};
  std::chrono::milliseconds verify_max{60'000};
  /// How long the STATE_REPLICATOR may take to answer. After that it is waiting
  /// for its disk, and if there are other managers, this one may have been
  /// deposed without knowing it.
  std::chrono::milliseconds deposed_after{2'000};
  /// For this long, a new leader asks clients to retry requests for healthy
  /// nodes that have not connected yet.
  std::chrono::milliseconds reconnect_time = node_reconnect_time;
  /// Maximum number of tries to connect at once.
  size_t max_probes = 32;
  /// Pause after an event, for each node that was told. Whatever changes
  /// meanwhile is one event.
  std::chrono::microseconds event_pause{20};
  /// Approximate size limit of a message with changes of the list.
  size_t max_part_bytes = size_t{200} << 10;
  /// How long a fleet's node stays in the list once it is gone, at least.
  std::chrono::milliseconds forget_after{10'000};
  /// Knows who has leases. Without it, no node is forgotten unasked.
  api_actor directory{};
};

/// The state of the INFORMATION_CENTRE: which nodes are healthy, by what is
/// durable and by their silence (see `node_list`), and whom to tell.
struct information_centre_state {
  // -- member types -----------------------------------------------------------

  using time_point = node_list::time_point;

  /// A node that registered with this INFORMATION_CENTRE.
  struct subscriber {
    uint64_t incarnation = 0;
    state_monitor_actor handle;
    /// What it reports to be wrong with it.
    std::vector<std::string> troubles{};
    /// Managers that lag behind it.
    std::vector<std::string> lagging{};
    /// Has no size until the node reports one.
    proto::DiskSpace disk{};
    std::optional<proto::NodeResources> resources{};
    bool has_reported = false;
  };

  /// A node that is dialled until it is heard from or refuses.
  struct dialling {
    /// Number of this dialling; other numbers belong to an earlier suspicion.
    uint64_t number = 0;
    /// Pause before the next try.
    std::chrono::milliseconds pause{0};
  };

  /// A try to connect that waits for its turn.
  struct waiting_probe {
    worker_key start;
    uint64_t number = 0;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit information_centre_state(information_centre_impl::pointer selfptr)
    : self(selfptr) {}

  // -- initialization ---------------------------------------------------------

  result<> init(information_centre_options xs, std::shared_ptr<const tables> db,
                state_replicator_actor log);

  /// Returns the state time of the cluster group.
  int64_t state_now() const {
    return store->clock().at(now());
  }

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::RegistrationReply>
  on_register(const proto::Registration& x, const state_monitor_actor& from);

  proto::KeepAliveAck on_keep_alive(const proto::KeepAlive& x);

  void on_query(proto::NodeQuery& x);

  /// Answers one query, and lets everything that has arrived go before the next
  /// one: a whole list takes milliseconds, and keep-alives must not wait for
  /// thousands of them.
  void on_dispatch();

  caf::result<proto::LeaveAck> on_leave(const proto::Leave& x);

  caf::result<proto::Reply> on_request(const proto::Request& x);

  caf::result<proto::Outcome> on_command(proto::Command& x);

  void on_probe(const node_probe& x);

  void on_dial(const worker_key& x, uint64_t number);

  void on_flush();

  void on_tick();

  void on_down(const caf::down_msg& x);

  // -- parts of the handlers --------------------------------------------------

  /// In a large cluster, sleeps for a few milliseconds if the mailbox is empty,
  /// so that keep-alives are answered in batches. Waking this thread and the
  /// network's thread for each one costs more than the answer.
  void gather_keep_alives() const;

  proto::Reply list_nodes(const proto::NodesRequest& what) const;

  /// Forgets the nodes of fleets that are gone and have no lease left.
  void forget_gone();

  /// Forwards a request to the node that it is for.
  caf::result<proto::Reply> ask_node(const std::string& node,
                                     const proto::Request& x);

  /// Proposes a change to a node that a user wants, and answers *done* once it
  /// is durable.
  caf::result<proto::Reply> change(proto::NodeCommand x, proto::Reply done);

  /// Adds an event that is only text.
  void note(const std::string& text);

  /// Returns why a node must not register, if there is a reason.
  std::optional<error> refuse(const proto::Registration& x) const;

  /// Returns whether an earlier start of the node seems to be alive elsewhere.
  bool lives_elsewhere(const proto::Registration& x) const;

  void subscribe(const worker_key& start, const state_monitor_actor& who);

  /// Applies a changed row, and schedules an event for it.
  void take(const proto::NodeListRow& x);

  /// Proposes a change of the list, applies it and schedules an event for it;
  /// calls *f* with the error, if there is one.
  void propose(proto::NodeCommand x,
               std::function<void(const std::optional<proto::Error>&)> f);

  /// Schedules the next event, at once or after the pause.
  void schedule_flush();

  void declare_down(const worker_key& x, down_cause why);

  /// Calls *f* with each message that the changes take.
  /// @param asked Time in the query that this answers; 0 for an event.
  template <class F>
  void for_each_part(const node_changes& x, int64_t asked, F f) const;

  /// Tries to connect to a node until it is heard from, or proven to be gone.
  /// If that is under way already, it starts again with the first pause.
  void begin_dialling(const worker_key& x);

  /// Checks whether the node can be reached at all.
  void verify(const worker_key& x);

  /// Checks it again after a pause.
  void verify_later(const worker_key& x);

  void start_probes();

  /// Asks the STATE_REPLICATOR for an answer, unless it owes one.
  void check_lead();

  /// Returns whether another manager may lead by now, for nodes to look for.
  bool may_be_deposed() const {
    return asked_replicator && others_vote
           && now() - *asked_replicator > options.deposed_after;
  }

  bool has_own_thread() const {
    return self->getf(caf::abstract_actor::is_detached_flag);
  }

  time_point now() const {
    return self->clock().now();
  }

  // -- the id of the cluster (information_centre_identity.cpp) ----------------

  /// Returns the id, and has one drawn if there is none.
  uint64_t cluster_id();

  /// Refuses a node that belongs to another cluster of the same name.
  /// @returns Whether it has done so.
  bool refuse_stranger(const proto::Registration& x,
                       proto::RegistrationReply& out);

  void add_strangers(proto::NodesReply& out) const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "information_centre";

  information_centre_impl::pointer self;

  information_centre_options options;

  std::shared_ptr<const tables> store;

  state_replicator_actor replicator;

  std::optional<node_list> list;

  time_point leads_since;

  time_point next_forgetting;

  /// When a second node with that id was last refused.
  std::map<std::string, time_point> twins;

  bool flush_scheduled = false;

  /// Earliest time of the next event.
  time_point flush_from;

  std::map<std::string, subscriber> subscribers; ///< By node.

  /// Nodes of the subscribers by their handles, for lost connections.
  std::map<caf::actor_addr, std::string> nodes;

  /// Latest query of each node that waits for an answer, and the nodes in their
  /// order. A node that asks again is answered once.
  std::map<std::string, proto::NodeQuery> queries;
  std::deque<std::string> askers;

  /// Nodes that accepted a connection at the address that they gave. From
  /// others a refusal proves nothing: the address may be wrong.
  std::set<worker_key> reached;

  /// Subscribers that were never reached, with the pause before the next try.
  std::map<worker_key, std::chrono::milliseconds> unreached;

  std::map<worker_key, dialling> dials;

  /// Number of the latest entry in `dials`.
  uint64_t diallings = 0;

  std::deque<waiting_probe> probes;

  size_t probes_under_way = 0;

  bool braked = false;

  /// Since when the STATE_REPLICATOR owes an answer.
  std::optional<time_point> asked_replicator;

  /// Whether other managers could lead, by its latest answer.
  bool others_vote = true;

  /// A manager that is alone asks less often.
  time_point next_lead_check{};

  /// Latest reason for refusing each node: it asks again and again, but the
  /// reason is logged once.
  std::map<std::string, std::string> refusals;

  cluster_identity identity;
  bool is_drawing_id = false;

  /// Nodes that keep the work of another cluster: when and why each was
  /// refused.
  std::map<std::string, std::pair<caf::actor_clock::time_point, std::string>>
    strangers;
};

/// Watches the nodes of the cluster; lives while this manager leads the cluster
/// group.
/// @param self The actor itself.
/// @param options Limits.
/// @param store The tables that *replicator* writes.
/// @param replicator Where changes of the list are proposed.
information_centre_impl::behavior_type information_centre(
  observed_pointer<information_centre_impl, information_centre_state> self,
  information_centre_options options, std::shared_ptr<const tables> store,
  state_replicator_actor replicator);

/// Describes the state for `coppice inspect`.
std::string inspect_state(const information_centre_state& x);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::node_probe)
