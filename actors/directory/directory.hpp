// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/directory/address_book.hpp"
#include "actors/directory/lead_info.hpp"
#include "actors/links/peer_links.hpp"
#include "actors/observed.hpp"
#include "actors/replies.hpp"
#include "files/chunks/manager_chunks.hpp"
#include "files/chunks/peer_backlog.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/health/known_cluster.hpp"
#include "runtime/health/node_troubles.hpp"
#include "runtime/health/stray_watch.hpp"
#include "runtime/members/member_rights.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/request/product_route.hpp"
#include "runtime/request/request_copies.hpp"
#include "runtime/request/scatter.hpp"
#include "storage/rows/cluster_identity.hpp"
#include "tls/keyring.hpp"

#include <caf/actor_addr.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The DIRECTORY with its internal messages.
using directory_impl
  = local_directory_actor::extend_with<manager_finder>::extend<
    caf::reacts_to<peer_links_actor>, caf::reacts_to<local_state_monitor_actor>,
    caf::reacts_to<atom::overdue, uint64_t>, caf::reacts_to<atom::retire>,
    caf::reacts_to<atom::tick, uint64_t>>;

/// Start options of the DIRECTORY.
struct directory_options {
  /// Name of this node.
  std::string node;
  /// Addresses of the managers, shown to users if this node is not one.
  std::string managers;
  /// Whether this node is a manager.
  bool is_manager = true;
  /// Stops this node; called once for each request to stop.
  std::function<void()> stop;
  /// `cluster.shards`: how many shards there will be, at least 1.
  uint32_t shards = 1;
  /// `dedupe.window`.
  std::chrono::milliseconds dedupe_window{0};
  /// `cluster.name`.
  std::string cluster{};
  /// Supervisor of this node's parts; invalid in tests and own clusters.
  api_actor parts{};
  /// Known problems of this node.
  std::shared_ptr<const node_troubles> troubles
    = std::make_shared<const node_troubles>();
  std::shared_ptr<stray_watch> strays = std::make_shared<stray_watch>();
  /// Null without TLS.
  std::shared_ptr<const tls::keyring> keys{};
  /// TRUST_KEEPER; may be invalid without TLS.
  api_actor trust_keeper{};
  /// `tls.validity`.
  std::chrono::milliseconds validity{0};
  /// False in a node's own cluster.
  bool keeps_files = true;
  std::shared_ptr<const disk_watch> disk = std::make_shared<disk_watch>();

  manager_chunks_ptr chunks{};

  known_cluster cluster_id = make_known_cluster();
};

/// The state of the DIRECTORY: handles of the actors that answer, here and on
/// the managers that lead other groups. Forwards requests, cut into parts if
/// several shards must answer.
struct directory_state {
  // -- member types -----------------------------------------------------------

  using reply_promise = caf::typed_response_promise<proto::Reply>;

  using reply_handler = std::function<void(proto::Reply&)>;

  using error_handler = std::function<void(const caf::error&)>;

  /// A request to a leader, which may lose the lead before it answers.
  struct question {
    std::string group;
    caf::actor_addr whom;
    /// Whether the request changes nothing.
    bool harmless = false;
    /// Whether the caller is told to ask again as soon as somebody else leads.
    /// Callers of other requests need to know the outcome.
    bool hasty = false;
    /// Called once.
    reply_handler answer;
  };

  /// Answers that are collected for one reply.
  struct gathering;

  /// A submit on its way through the shards.
  struct submission;

  using submission_ptr = std::shared_ptr<submission>;

  /// A request for tasks on its way through the shards.
  struct lease_walk;

  using lease_walk_ptr = std::shared_ptr<lease_walk>;

  // -- constructors, destructors, and assignment operators --------------------

  explicit directory_state(directory_impl::pointer selfptr) : self(selfptr) {}

  // -- handlers (directory.cpp) -----------------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  proto::Reply stop_own_node();

  caf::result<proto::Welcome, job_scheduler_actor, task_tracker_actor>
  on_hello(proto::Hello& x, worker_actor& from);

  caf::result<proto::RegistrationReply, information_centre_actor>
  on_register(proto::Registration& x, state_monitor_actor& from);

  caf::result<proto::ManagerHello, peer_actors>
  on_manager(proto::ManagerHello& x, caf::strong_actor_ptr& from,
             peer_actors& replicas);

  caf::result<directory_actor> on_find(std::string& group);

  void on_lead(lead_info& x);

  void on_leader(leader_address& x);

  /// Answers an open request itself, because nobody else will.
  void give_up(uint64_t number);

  // -- parts: the groups (directory.cpp) --------------------------------------

  /// See `explain_lost_data`.
  std::string lost_data() const;

  /// Returns whether this is one of several managers, and misses a leader.
  bool is_cut_off() const;

  /// Returns whether the cluster accepts a node that remembers *id*; `nullopt`
  /// if this manager cannot know.
  std::optional<bool> accepts_cluster_id(uint64_t id);

  /// Sets `incomplete` and `is_cut_off` in an answer.
  void mark_incomplete(proto::Reply& x, bool is_stale) const;

  /// Records that a node has come here in search of a group's leader.
  void note_stray(const std::string& node, const std::string& group);

  /// Returns a refusal that says why nobody answers for a group.
  proto::Reply not_leader(const std::string& group) const;

  /// Asks the leader of a group.
  /// @param f Called once, even if nobody answers.
  void ask(const std::string& group, proto::Request x, reply_handler f);

  /// Asks another manager that leads a group.
  void ask_other(const leader_address& to, proto::Request x, reply_handler f);

  /// Asks a group that this manager leads.
  void ask_here(const lead_info& to, proto::Request x,
                const reply_handler& then);

  /// Passes *x* to the actor that answers it for the group.
  void answer(const lead_info& to, proto::Request x, const reply_handler& f);

  /// Returns a handler for lost answers to *x*. It tells *f* that the request
  /// must be repeated or, for a change, that the outcome is unknown.
  static error_handler when_lost(const proto::Request& x, reply_handler f);

  /// Passes *x* to an actor of this manager.
  template <class Handle>
  void deliver(const Handle& to, proto::Request x, reply_handler f) {
    auto lost = when_lost(x, f);
    self->request(to, answer_timeout, std::move(x))
      .then([f](proto::Reply& reply) { f(reply); }, lost);
  }

  /// Records a `question`, and returns the handler for its answer.
  reply_handler open_question(const std::string& group, caf::actor_addr whom,
                              const proto::Request& x, reply_handler f);

  /// Ends the wait for a former leader, at once or after its last word.
  void close_questions(const std::string& group, const caf::actor_addr& whom);

  // -- parts: the cluster group (directory_cluster.cpp) -----------------------

  /// Answers requests to the cluster group that this actor handles itself.
  void answer_own(const lead_info& to, const proto::Request& x,
                  const reply_handler& f);

  proto::Reply regenerations(const proto::RegenerationsRequest& x) const;

  // -- parts: products (directory_products.cpp) -------------------------------

  proto::Reply products(const proto::ProductsRequest& x) const;

  /// Lists products with what they hold, if their shards answer.
  void list_holdings(const proto::Request& x, const reply_handler& f);

  /// @param limits Their change, if there is one.
  void bind(const lead_info& to, const proto::BindRequest& x,
            const reply_handler& f,
            const proto::LimitsChange* limits = nullptr);

  void set_limits(const lead_info& to, const proto::LimitsRequest& x,
                  const reply_handler& f);

  /// Returns the `max_timeout_ms` of the product that has the task *id*.
  int64_t max_timeout_of(const std::string& id);

  /// Adds up the usage of all shards.
  void add_up_usage(const proto::Request& x, const reply_handler& f);

  // -- parts: tokens (directory_tokens.cpp) -----------------------------------

  proto::Reply tokens(const proto::Request& x) const;

  /// Answers a request for a change of the tokens, or for a sign-in.
  void change_token(const lead_info& to, const proto::Request& x,
                    const reply_handler& f);

  /// Signs a browser in or out.
  void change_browser(const lead_info& to, const proto::SignInRequest& x,
                      const reply_handler& f);

  // -- parts: members and accounts (directory_people.cpp) ---------------------

  /// Returns the row of whoever *by* names; an empty one if there is none.
  proto::PersonRow person_named_by(const std::string& by) const;

  proto::Reply people() const;

  proto::Reply describe_caller(const proto::Request& x) const;

  void change_person(const lead_info& to, const proto::PersonCommand& x,
                     const reply_handler& f);

  /// Records what an invitation says of its holder.
  void note_invitation(const lead_info& to, const proto::InviteRequest& x,
                       const reply_handler& f);

  /// Sends the `requests_to_stop` for people who have been revoked.
  void stop_work_of(const std::vector<std::string>& names,
                    const reply_handler& f);

  /// Asks the worker of an attempt whether a token is that attempt's.
  void check_token(proto::Request& x, const reply_handler& f);

  // -- parts: events (directory_events.cpp) -----------------------------------

  proto::Reply events(const proto::Request& x) const;

  /// Wraps *f*: the reply waits until the list of events has recorded which
  /// user wanted this change of the cluster.
  reply_handler noting(const lead_info& to, const proto::Request& x,
                       reply_handler f);

  /// Like `noting`, for what a user does to tasks and runs.
  reply_handler recording(const proto::Request& x, reply_handler f);

  /// An action, and the replies that wait until it is recorded.
  struct action_batch {
    proto::NoteCommand note;
    std::vector<std::function<void()>> replies;
  };

  /// Has the cluster's leader record *x*, and then the next batch of the same
  /// command.
  void send_action(action_batch x);

  /// Adds an action to the list of events.
  void record(const lead_info& to, const proto::NoteCommand& x,
              const reply_handler& f);

  // -- parts: rights to objects (directory_access.cpp) ------------------------

  /// Finds the author of a client's request, and records what they have done.
  void admit(proto::Request& x, const reply_handler& f);

  /// Routes a request if its author may use all that it names.
  void check_and_route(proto::Request& x, const reply_handler& f);

  /// Sends the queries of *finder* with the rights of the author of *x*.
  void converse(const std::shared_ptr<conversation<proto::Reply>>& steps,
                const proto::Request& x, const reply_handler& f);

  /// Makes the owner of a task the author of a request with its token.
  void admit_from_task(proto::Request& x, const reply_handler& f);

  /// Removes an environment from a worker if it is one of *member*.
  void remove_own_environment(const proto::PersonRow& member,
                              const proto::Request& x, const reply_handler& f);

  /// Calls *then* if *caller* may use the objects; otherwise *f* gets a
  /// refusal.
  void check_objects(const proto::PersonRow& caller, const named_objects& xs,
                     const reply_handler& f, const std::function<void()>& then);

  /// Does the same for trees, a batch at a time.
  void check_trees(const proto::PersonRow& member, std::vector<std::string> xs,
                   const reply_handler& f, const std::function<void()>& then);

  // -- parts: credentials (directory_trust.cpp) -------------------------------

  void invite(proto::Request& x, const reply_handler& f);

  /// Answers a request for the credentials, or for a change of the trust.
  void answer_trust(const lead_info& to, const proto::Request& x,
                    const reply_handler& f);

  proto::Reply renew(const proto::RenewRequest& x) const;

  /// Returns a handler that passes a success on once this node has saved the
  /// cluster's revocations.
  reply_handler saving_revocations(reply_handler f);

  /// Applies revocations that a restore has undone, and answers the check-in.
  void revoke_again(const lead_info& to, const proto::TrustRow& x,
                    const reply_handler& f);

  /// An answer without news of the trust says that all credentials are
  /// recorded.
  void check_in(const lead_info& to, const proto::CheckInRequest& x,
                const reply_handler& f);

  void record_uses(const lead_info& to, std::vector<proto::CredentialRow> xs,
                   const reply_handler& f);

  // -- parts: files (directory_files.cpp) -------------------------------------

  bool has_files_group() const;

  /// Asks the group "files", which the first change creates.
  void ask_files(proto::Request& x, const reply_handler& f);

  /// Reads objects from this manager's replica, or else asks the leader.
  void read_files(const proto::Request& x, const reply_handler& f);

  /// Calls *then* once the store has promised to keep *trees* for long enough
  /// that a row can name them; otherwise *f* gets a refusal.
  void keep_trees(const std::vector<std::string>& trees, const reply_handler& f,
                  const std::function<void()>& then);

  /// Calls *then* if the store takes *x*, and has all that it touches.
  void store_then(proto::Request& x, const reply_handler& f,
                  const std::function<void()>& then);

  void attach_files(const proto::Request& x, const reply_handler& f);

  void change_definitions(const proto::Request& x, const reply_handler& f);

  /// Tells the store that a backup is in progress.
  void hold_files();

  /// Gives an upload the cap of its product.
  void add_file_cap(proto::Uploader& x) const;

  // -- parts: chunk files (directory_chunks.cpp) ------------------------------

  /// Passes a `ChunksRequest` to the disks that it is for.
  void route_chunks(proto::Request& x, const reply_handler& f);

  void ask_own_chunks(proto::Request x, const reply_handler& f);

  void ask_peer_chunks(uint64_t member, proto::Request x,
                       const reply_handler& f);

  /// Has the other managers do what this one has done, and answers as soon as a
  /// majority has.
  void spread_chunks(proto::Request x, proto::Reply own,
                     const reply_handler& f);

  // -- parts: retries (directory_retries.cpp) ---------------------------------

  /// Retries tasks, and warns of those whose flows have changed since.
  void retry(proto::Request& x, const reply_handler& f);

  /// Sends the current definitions of a run's flow to its shard.
  void retry_latest(const proto::Request& x, const reply_handler& f);

  /// Asks the shard that takes a product's new tasks what a run would reuse.
  void find_work(proto::Request& x, const reply_handler& f);

  /// Changes a task, once its shard has accepted the files that *x* names.
  void change_task(proto::Request& x, const reply_handler& f);

  /// Asks the leader for flows, with those that they run, and for triggers. The
  /// reply lists all of them as flows.
  void ask_definitions(const std::set<std::string>& flow_names,
                       std::set<std::string> trigger_names,
                       const reply_handler& f);

  // -- parts: flows (directory_flows.cpp) -------------------------------------

  proto::Reply flows(const proto::Request& request) const;

  /// Creates a task that runs a flow, and submits it.
  void start_run(const proto::Request& x, const reply_handler& f);

  /// Returns the submit for a `StartFlowRequest`, in the name of the person
  /// whose rights the run has.
  /// @param known The flow, and all flows that it runs.
  result<proto::Request> make_submit(const proto::Request& x,
                                     const proto::Reply& known) const;

  /// Proposes a change of the cluster group.
  /// @param read Writes the outcome into the reply, and returns its error.
  void
  change_cluster(const lead_info& to, proto::Command x, const reply_handler& f,
                 const std::function<const proto::Error*(const proto::Outcome&,
                                                         proto::Reply&)>& read);

  /// Adds the cluster's addresses to a reply, if its client has other ones.
  void add_addresses(const proto::KnownAddresses& known, proto::Reply& x);

  /// Returns the leaders of the groups.
  proto::Reply shards() const;

  /// Returns the groups that a backup must contain, in the order in which they
  /// must be copied.
  proto::Reply backup_groups() const;

  /// Asks a node for its parts, or for an action on one of them: this node
  /// directly, or another one through the INFORMATION_CENTRE.
  void ask_node(proto::Request& x, const reply_handler& f);

  /// Stops the node that *x* names. Only this node can stop without a leader.
  void stop_node(proto::Request& x, const reply_handler& f);

  bool knows_cluster_leader() const;

  /// Returns the number of shards, as far as this manager knows.
  uint32_t shard_count() const;

  /// Lists the nodes that the INFORMATION_CENTRE knows, or else this node's
  /// STATE_MONITOR, with what the shards know of those that run tasks.
  void list_nodes(const proto::NodesRequest& x, const reply_handler& f);

  /// Checks that a fleet can be invited, and adds what its workers must know.
  result<> complete_fleet(proto::InviteRequest& x) const;

  /// Reads the tables of the cluster group.
  /// @returns False if this manager has none, or they cannot be read.
  bool read_cluster(const std::function<void(const table_view&)>& f) const;

  // -- parts: requests for shards (directory_shards.cpp) ----------------------

  /// Routes a client's request.
  void route(proto::Request& x, const reply_handler& f);

  /// Routes a request that all shards must get.
  void route_to_all(proto::Request& x, const reply_handler& f);

  /// Asks the shard that *x* names.
  void ask_shard(proto::Request& x, const reply_handler& f);

  /// Asks the group that *x* names, or the cluster group.
  void route_named(proto::Request& x, const reply_handler& f);

  /// Asks the shards of the tasks that *x* names.
  void route_ids(proto::Request& x, const reply_handler& f);

  void ask_parts(const proto::Request& x,
                 const std::map<uint32_t, proto::ProductRow>& known,
                 const reply_handler& f);

  void route_list(proto::Request& x, const reply_handler& f);

  // -- parts: scheduling clients (directory_leases.cpp) -----------------------

  /// Asks the shards for tasks, until one has some or the client stops waiting.
  void lease_tasks(const proto::Request& request, const reply_handler& f);

  /// Ends the wait of a request with the same id, and asks what it was given.
  void recall_leases(const proto::Request& x, const reply_handler& f);

  /// Returns the shards that may have tasks for a client.
  std::vector<uint32_t> shards_for(const proto::LeaseTasksRequest& x) const;

  void attach_lease_outputs(const proto::Request& x, const reply_handler& f);

  /// Takes the next step of a request, unless it waits for a visit.
  void continue_walk(const lease_walk_ptr& x);

  /// Asks the next shard for leases.
  void visit_for_leases(const lease_walk_ptr& x,
                        std::chrono::milliseconds wait);

  /// Makes a visit due once the shard has a task for the client.
  void watch_for_tasks(const lease_walk_ptr& x, uint32_t shard,
                       std::chrono::milliseconds wait);

  void revisit_later(lease_walk& x, uint32_t shard);

  void on_walk_timer(uint64_t number);

  void end_walk(const lease_walk_ptr& x, proto::Reply& reply);

  // -- parts: what all shards know (directory_shards.cpp) ---------------------

  /// Merges the regenerations of tasks that all shards have.
  void list_task_regenerations(const proto::Request& x, const reply_handler& f);

  /// Adds up the task counts of all shards.
  void count(const proto::Request& x, const reply_handler& f);

  /// Asks the INFORMATION_CENTRE and all shards to release a node.
  void release(proto::Request& x, const reply_handler& f);

  /// Sends the same request to all *shards*, and merges their answers.
  void ask_all(const std::vector<uint32_t>& shards, const proto::Request& x,
               const std::function<proto::Reply(std::vector<proto::Reply>)>& f,
               const reply_handler& then);

  std::vector<uint32_t> all_shards() const;

  // -- parts: submit (directory_submit.cpp) -----------------------------------

  void submit(proto::Request& x, const reply_handler& f);

  /// Looks up products that are unknown or outdated, and continues.
  void find_products(const submission_ptr& x);

  /// Sends the specs that no shard has accepted to the next shard.
  void visit(const submission_ptr& x);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "directory";

  /// Maximum time for an answer, including the proof of leadership. The slowest
  /// answer is a part of a log, sent by a worker.
  static constexpr std::chrono::seconds answer_timeout{25};

  directory_impl::pointer self;

  directory_options options;

  /// Actors of this manager, by group.
  std::map<std::string, lead_info> leads;

  /// Other managers that lead, by group.
  std::map<std::string, leader_address> leaders;

  /// Unanswered requests to other managers, by number. CAF does not fail them
  /// when a connection is lost.
  std::map<uint64_t, question> questions;

  uint64_t last_question = 0;

  /// For each command whose action is being recorded, by author and key: what
  /// it has done since. So thousands of requests cost only a few log entries.
  std::map<std::pair<std::string, std::string>, action_batch> next_actions;

  /// Unanswered requests for tasks.
  std::map<uint64_t, lease_walk_ptr> lease_walks;

  uint64_t last_lease_walk = 0;

  /// Shard that the next request for tasks begins with.
  size_t next_shard = 0;

  /// When the store was last told of a backup.
  caf::actor_clock::time_point files_held_at;

  /// Each has a thread for this manager's chunk files, from its first use on.
  api_actor chunk_writer;
  api_actor chunk_reader;

  /// Number of requests that the writer has not answered.
  size_t open_chunk_writes = 0;

  peer_backlog chunk_backlog;

  /// Invalid if this is the only manager.
  peer_links_actor links;

  /// STATE_MONITOR of this node; set soon after the start.
  local_state_monitor_actor monitor;

  /// Read from the tables until it has an id.
  cluster_identity identity;

  request_copies copies;

  address_book addresses;
};

/// Answers requests at the node port, or says who does.
/// @param self The actor itself.
/// @param options Facts about this node.
directory_impl::behavior_type
directory(observed_pointer<directory_impl, directory_state> self,
          directory_options options);

} // namespace coppice
