// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/tasks/scheduling_client.hpp"
#include "actors/tasks/task_messages.hpp"
#include "runtime/task/attempt_key.hpp"
#include "storage/tables/tables.hpp"

#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace coppice {

/// The CLIENT_DESK, including the messages from its children.
using client_desk_impl = api_actor::extend<caf::reacts_to<client_idle>>;

/// Start options of the CLIENT_DESK.
struct client_desk_options {
  /// Name of the shard, for logs and errors.
  std::string group = "shard-0";
  /// How long a lease lasts without being renewed.
  std::chrono::milliseconds lease{10'000};
  /// Maximum number of clients that hold leases or asked for some recently.
  size_t max_clients = 1'000;
};

/// State of the CLIENT_DESK: keeps a SCHEDULING_CLIENT for each client that
/// leases tasks of the shard by requests, and forwards their requests to it.
struct client_desk_state {
  // -- member types -----------------------------------------------------------

  struct client {
    scheduling_client_actor handle;
    /// Number of requests forwarded to it.
    uint64_t requests = 0;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit client_desk_state(client_desk_impl::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  void on_idle(const client_idle& x);

  void on_exit(const caf::exit_msg& x);

  // -- parts of the handlers --------------------------------------------------

  caf::result<proto::Reply> lease_tasks(proto::Request& x);

  caf::result<proto::Reply> take_news(proto::Request& x);

  /// Forwards a request to its SCHEDULING_CLIENT, which is spawned on demand.
  caf::result<proto::Reply> pass(const std::string& who, proto::Request& x);

  void begin(const std::string& who, client& out);

  /// Returns the client that holds the lease of an attempt; empty if none does.
  result<std::string> find_holder(const attempt_key& key,
                                  const std::string& caller) const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "client_desk";

  client_desk_impl::pointer self;

  client_desk_options options;

  std::shared_ptr<const tables> store;

  local_task_tracker_actor tracker;

  local_job_scheduler_actor scheduler;

  std::map<std::string, client> clients;

  /// Number of clients created so far. Gives each its own range of connection
  /// numbers.
  uint64_t begun = 0;
};

/// Serves the scheduling clients of one shard.
/// @param self The actor itself.
/// @param options Limits and intervals.
/// @param store The tables of the shard.
/// @param tracker Follows the leased attempts.
/// @param scheduler Leases tasks.
client_desk_impl::behavior_type
client_desk(observed_pointer<client_desk_impl, client_desk_state> self,
            client_desk_options options, std::shared_ptr<const tables> store,
            local_task_tracker_actor tracker,
            local_job_scheduler_actor scheduler);

} // namespace coppice
