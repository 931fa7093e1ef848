// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/tasks/task_messages.hpp"
#include "runtime/lease/client_kinds.hpp"
#include "runtime/lease/client_leases.hpp"
#include "runtime/worker/checkpoint_transfer.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/tables/tables.hpp"

#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// From SCHEDULING_CLIENT to itself: a request for tasks has waited long
/// enough.
struct lease_wait_over {
  uint64_t number = 0;
};

/// To CLIENT_DESK: a client has been idle for a long time.
struct client_idle {
  std::string client;
  /// Number of requests it has received; if more were forwarded, it stays.
  uint64_t requests = 0;
};

/// The actor that ends idle clients.
using client_owner = caf::typed_actor<caf::reacts_to<client_idle>>;

/// SCHEDULING_CLIENT: to the other actors of the leader, a worker.
using scheduling_client_actor = worker_actor::extend<
  // Takes lease_tasks, and client_lease for attempts leased to it. Once
  // answered, what a client reports is durable or known to the leader.
  caf::replies_to<proto::Request>::with<proto::Reply>>;

/// SCHEDULING_CLIENT, including its messages to itself.
using scheduling_client_impl
  = scheduling_client_actor::extend<caf::reacts_to<lease_wait_over>,
                                    caf::reacts_to<atom::tick>>;

/// Start options of the SCHEDULING_CLIENT.
struct scheduling_client_options {
  /// Name of the shard, for logs and errors.
  std::string group = "shard-0";
  /// Name of the client.
  std::string client{};
  /// Number of its first connection; later ones count up from it.
  uint64_t connection = 1;
  /// How long a lease lasts without being renewed.
  std::chrono::milliseconds lease{10'000};
  /// Time without leases and requests after which it can end.
  std::chrono::milliseconds idle{60'000};
};

/// Actors that the SCHEDULING_CLIENT talks to. All belong to the same leader
/// and end with it.
struct scheduling_client_contacts {
  local_task_tracker_actor tracker;
  local_job_scheduler_actor scheduler;
  client_owner owner;
};

/// State of the SCHEDULING_CLIENT: represents a client that leases tasks by
/// requests, as a worker named `client:NAME`. Other actors treat it like an
/// EXECUTOR, so all rules for workers apply; its tasks run in the client.
struct scheduling_client_state {
  // -- member types -----------------------------------------------------------

  using time_point = caf::actor_clock::time_point;

  using reply_promise = caf::typed_response_promise<proto::Reply>;

  /// A pending request for tasks.
  struct ask {
    std::string request_id;
    uint32_t limit = 1;
    /// More than one if the request was repeated.
    std::vector<reply_promise> promises;
    std::vector<attempt_key> got;
    proto::Reply reply;
    size_t bytes = 0;
    /// Whether it was given extra time to register the client.
    bool registering = false;
    caf::actor_clock::time_point ends;
    /// The request, if it waits longer than it asked to; see `has_to_wait`.
    std::optional<proto::LeaseTasksRequest> extended;
  };

  /// News that arrived before the welcome.
  struct early_news {
    proto::ClientLeaseRequest what;
    reply_promise promise;
  };

  /// News about a lease, to be answered when a report is acknowledged.
  struct waiter {
    attempt_key key;
    /// Outcome reported by the client; TASK_STATE_UNSPECIFIED if it goes on.
    proto::TaskState said = proto::TASK_STATE_UNSPECIFIED;
    reply_promise promise;
  };

  /// A checkpoint that is being saved.
  struct upload {
    checkpoint_upload chunks;
    reply_promise promise;
  };

  enum class phase { idle, greeting, connected };

  // -- constructors, destructors, and assignment operators --------------------

  explicit scheduling_client_state(scheduling_client_impl::pointer selfptr)
    : self(selfptr) {}

  /// Answers whoever waits, also after a failure.
  ~scheduling_client_state() {
    on_exit();
  }

  // -- initialization ---------------------------------------------------------

  void init(scheduling_client_options xs, scheduling_client_contacts ys,
            std::shared_ptr<const tables> db);

  // -- handlers (scheduling_client.cpp) ---------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  void on_assignments(const proto::Assignments& xs);

  void on_stop(const proto::StopAttempts& x);

  void on_wait_over(uint64_t number);

  void on_tick();

  /// Answers all pending requests.
  void on_exit();

  // -- parts: connection (scheduling_client.cpp) ------------------------------

  /// Sends a hello that lists everything leased to the client.
  void connect();

  void on_welcome(const proto::Hello& hello, const proto::Welcome& x);

  void lose(const proto::Error& why);

  void send_pull();

  // -- parts: requests for tasks (scheduling_client.cpp) ----------------------

  void lease_tasks(const proto::LeaseTasksRequest& x, reply_promise promise);

  /// Answers a waiting request without any leases.
  void stop_waiting(const std::string& request);

  /// Repeats the answer to an earlier request.
  void repeat(const std::vector<attempt_key>& keys, reply_promise promise);

  /// Registers again if the client's kinds, defaults or labels have changed.
  void take_kinds(const proto::LeaseTasksRequest& x);

  /// Reads the earlier kinds and labels, which apply until the client asks.
  void recall_kinds();

  /// Returns whether the answer needs a commit even if the client does not
  /// wait: suitable tasks are queued, or a kind is not registered.
  bool has_to_wait(const proto::LeaseTasksRequest& x) const;

  /// Gives tasks to the requests that wait for them, and returns the rest.
  void hand_out(const std::vector<proto::Assignment>& xs);

  /// Adds a lease to a request.
  /// @returns False if there is no room for it or the task is gone.
  bool add_lease(ask& to, const attempt_key& key);

  void answer(std::map<uint64_t, ask>::iterator i);

  // -- parts: news of leases (scheduling_client_news.cpp) ---------------------

  void take_news(proto::ClientLeaseRequest x, reply_promise promise);

  void take_finish(const attempt_key& key, const proto::FinishLease& x,
                   reply_promise promise);

  void take_checkpoint(const attempt_key& key, std::string bytes,
                       reply_promise promise);

  void send_chunk(const attempt_key& key);

  void on_chunk_saved(const attempt_key& key,
                      const proto::CheckpointOutcome& x);

  /// Reports every lease, in as many batches as that takes.
  void send_report();

  /// Sends the next batch, unless the previous one is not acknowledged yet.
  void send_batch();

  /// Sends a keep-alive without news.
  void send_keepalive();

  void on_ack(const std::vector<attempt_key>& ended, const proto::ReportAck& x);

  /// Returns a reply that says whether a lease is still valid.
  proto::Reply state_of(const attempt_key& key) const;

  // -- parts ------------------------------------------------------------------

  static void deliver(reply_promise to, proto::Reply x) {
    to.deliver(std::move(x));
  }

  std::string node() const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "scheduling_client";

  scheduling_client_impl::pointer self;

  scheduling_client_options options;

  scheduling_client_contacts contacts;

  std::shared_ptr<const tables> store;

  spec_reader specs;

  client_leases book{std::chrono::seconds{1}, std::chrono::milliseconds{100}};

  phase state = phase::idle;

  uint64_t connection = 0;

  /// Kinds and labels of the client's last request, sorted.
  std::vector<std::string> kinds;
  std::vector<std::string> labels;

  client_kinds defaults;

  /// Number of the last assignments received.
  uint64_t seen = 0;

  /// Assignments and news that arrived before the welcome.
  std::vector<proto::Assignment> early;
  std::vector<early_news> unheard;

  /// Pending requests by number.
  std::map<uint64_t, ask> asks;

  uint64_t last_ask = 0;

  /// Requests that wait for a later report, and those in the last one.
  std::vector<waiter> waiting;
  std::vector<waiter> reported;

  bool reporting = false;

  uint64_t reports = 0;

  time_point reported_at{};

  std::map<attempt_key, upload> uploads;

  /// Number of requests, and the time of the last one.
  uint64_t requests = 0;
  time_point asked_at{};
};

/// Represents a scheduling client in one shard.
/// @param self The actor itself.
/// @param options Limits and intervals.
/// @param contacts Actors to talk to.
/// @param store The tables of the shard.
scheduling_client_impl::behavior_type scheduling_client(
  observed_pointer<scheduling_client_impl, scheduling_client_state> self,
  scheduling_client_options options, scheduling_client_contacts contacts,
  std::shared_ptr<const tables> store);

/// Returns the answer to news about an attempt that has ended or is not leased
/// any more: a repeated finish is confirmed, everything else is fenced.
/// @param node Worker that ran it; empty for any that represents a client.
proto::Reply answer_of_ended(const tables& store, const attempt_key& key,
                             proto::TaskState said, const std::string& node);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::lease_wait_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::client_idle)
