// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/leader_loop.hpp"
#include "actors/observed.hpp"
#include "actors/services/service_messages.hpp"
#include "runtime/service/service_planner.hpp"
#include "storage/tables/tables.hpp"

#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The SERVICE_PLACER with its messages to itself.
using service_placer_impl
  = service_placer_actor::extend<caf::reacts_to<atom::dispatch>,
                                 caf::reacts_to<atom::review>,
                                 caf::reacts_to<atom::tick>>;

/// Start options of the SERVICE_PLACER.
struct service_placer_options {
  service_host_limits hosts;
  service_retry_limits retry;
  /// Interval between checks for what is due.
  std::chrono::milliseconds tick{200};
  /// Pause after a failure before the next try.
  std::chrono::milliseconds retry_pause{1'000};
  /// Maximum number of waiting polls, and of waiting changes. More are refused
  /// at once and can ask again.
  size_t max_waiting = 20'000;
  /// Services from the config file. A missing one is created when this manager
  /// begins to lead; an existing one is never changed.
  std::vector<proto::ServiceSpec> configured{};
};

/// The state of the SERVICE_PLACER. `service_planner` decides where services
/// belong. Its decisions are in the tables, and the nodes keep reporting
/// everything else.
struct service_placer_state {
  // -- member types -----------------------------------------------------------

  using time_point = service_hosts::time_point;

  using promise = caf::typed_response_promise<proto::Reply>;

  /// A client that waits for a change.
  struct waiting_poll {
    uint64_t known = 0;
    time_point until{};
    promise answer;
    bool is_from_node = false;
  };

  /// A change that a user wants.
  struct waiting_change {
    proto::ServiceRequest what;
    promise answer;
    /// See `Task.owner`.
    std::string by{};
    bool is_by_member = false;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit service_placer_state(service_placer_impl::pointer selfptr)
    : self(selfptr),
      loop(selfptr) {}

  /// Answers whoever waits, also after a failure.
  ~service_placer_state() {
    on_exit();
  }

  // -- initialization ---------------------------------------------------------

  result<> init(service_placer_options xs, std::shared_ptr<const tables> db,
                state_replicator_actor log, api_actor directory);

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  void on_nodes(const node_news& x);

  /// Answers polls, together for all that arrived in one turn.
  void on_dispatch();

  /// Takes the next step, if none is under way.
  void on_review();

  void on_tick();

  /// This manager no longer leads: tells all who wait to ask another one.
  void on_exit();

  // -- parts of the handlers --------------------------------------------------

  caf::result<proto::Reply> poll(const proto::ServicesRequest& x);

  caf::result<proto::Reply> change(proto::Request& x);

  /// Checks the author's right to a change, and gives a new spec its `run_as`.
  result<> admit(const table_view& view, waiting_change& x) const;

  /// Answers the polls that waited for a proof of the lead.
  /// @param why Set if the proof failed.
  void answer_asked(const std::optional<error>& why);

  /// Rereads the services, which may have changed.
  /// @returns whether they could be read; otherwise this actor ends.
  bool reload();

  /// Returns whether somebody else has changed a service: the REGENERATOR marks
  /// the place of an instance that is to be regenerated.
  bool has_changed() const;

  /// Tells the planner which nodes are managers.
  void read_managers();

  void schedule_dispatch();

  /// Returns whether *x* moves a service to nodes that may not have found this
  /// leader yet.
  bool must_wait(const proto::ServiceRequest& x) const;

  /// Proposes the next change that a user wants.
  void begin_change();

  /// Answers the user whose change was under way.
  void answer_change(proto::Reply reply);

  /// Returns the command for a change that a user wants.
  result<proto::ServiceCommand> command_of(const proto::ServiceRequest& x);

  void carry_out(const service_step& x);

  /// Makes the shard drop the journal of a service, a part at a time.
  void drop_journal(const service_step& x);

  void on_dropped(const service_step& x, const proto::Reply& reply);

  /// Creates the services from the config file that do not exist. Those that
  /// need a newer format stay in `options.configured`.
  void add_configured();

  /// Adds an event that is only text.
  void note(const std::string& text);

  proto::Reply answer_to(uint64_t known) const;

  const proto::ServiceRow* find(const std::string& service) const;

  time_point now() const {
    return self->clock().now();
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "service_placer";

  service_placer_impl::pointer self;

  service_placer_options options;

  std::shared_ptr<const tables> store;

  state_replicator_actor replicator;

  /// Finds the shards.
  api_actor front;

  std::optional<service_planner> planner;

  std::vector<proto::ServiceRow> rows;

  /// Version of `rows`; never 0, which clients send to get everything at once.
  uint64_t version = 1;

  /// Number of shards.
  uint32_t shards = 0;

  std::vector<waiting_poll> polls;

  /// Polls that are answered once the log proves that this manager leads. The
  /// next proof begins after that.
  std::vector<waiting_poll> asked;

  std::deque<waiting_change> changes;

  /// Promise of the proposed change; pending only if somebody waits for it.
  promise changing;

  leader_loop<service_placer_impl> loop;

  /// Services whose journal is being dropped, or will be after a pause.
  std::set<std::string> dropping;

  /// Services in `dropping` that wait for another try.
  std::vector<std::pair<time_point, std::string>> failed_drops;

  /// Services whose journal is gone.
  std::set<std::string> dropped;

  bool dispatch_scheduled = false;
};

/// Places services on nodes; lives while this manager leads the cluster group.
/// @param self The actor itself.
/// @param options Limits, and the services of the config file.
/// @param store The tables that *replicator* writes.
/// @param replicator Where changes are proposed.
/// @param front Finds the shards that have journals.
service_placer_impl::behavior_type
service_placer(observed_pointer<service_placer_impl, service_placer_state> self,
               service_placer_options options,
               std::shared_ptr<const tables> store,
               state_replicator_actor replicator, api_actor front);

} // namespace coppice
