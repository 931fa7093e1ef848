// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group/replica_care.hpp"
#include "actors/group/state_replicator_options.hpp"
#include "actors/group_messages.hpp"
#include "actors/observed.hpp"
#include "runtime/group_name.hpp"
#include "storage/consensus/log_store.hpp"
#include "storage/consensus/peer_codec.hpp"
#include "storage/consensus/replica.hpp"
#include "storage/tables/tables.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace coppice {

/// Exit reason of a STATE_REPLICATOR that was too far behind and has received
/// the leader's tables: start another one on what `open_tables` returns.
inline caf::error superseded() {
  return {1, caf::atom("superseded")};
}

/// Exit reason of a STATE_REPLICATOR whose log is damaged: start no other.
inline caf::error log_damaged() {
  return {1, caf::atom("damaged")};
}

/// To the STATE_REPLICATOR, from the actor that copies its tables.
struct copied_tables {
  /// Null if the copy failed; see *why*.
  std::shared_ptr<tables_copy> copy;
  error why;
};

/// The STATE_REPLICATOR with its internal messages.
using state_replicator_impl
  = state_replicator_actor::extend<caf::reacts_to<atom::flush>,
                                   caf::reacts_to<atom::tick>,
                                   caf::reacts_to<copied_tables>>;

/// The state of the STATE_REPLICATOR: everything that waits in its mailbox
/// becomes one turn of the replica, with one write to the disk.
struct state_replicator_state {
  // -- member types -----------------------------------------------------------

  using promise = caf::typed_response_promise<proto::Outcome>;

  /// Outcomes of commands, and the promises that wait for them.
  using answers = std::vector<std::pair<promise, proto::Outcome>>;

  /// A command that waits for the end of the turn.
  struct proposal {
    proto::Command command;
    /// Size of the encoded command.
    size_t bytes = 0;
    promise answer;
  };

  /// A proposed entry that has not been applied.
  struct flight {
    log_position where;
    proto::Entry entry;
    std::vector<promise> answers;
  };

  /// A copy of the tables for a backup.
  struct backup_copy {
    std::shared_ptr<tables_copy> copy; ///< Null until it is made.
    std::optional<error> why;          ///< Set if it cannot be made.
    caf::actor_clock::time_point used; ///< Time of the last request.
  };

  /// The replica of another member, and its manager's newest table format.
  struct peer {
    peer_actor replica;
    uint32_t format = 0;
    bool is_fit = true;
  };

  /// Requests that wait until the entry at *where* is applied.
  struct barrier {
    log_position where;
    std::vector<promise> answers;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit state_replicator_state(state_replicator_impl::pointer selfptr)
    : self(selfptr) {}

  /// Answers whoever waits, also after a failure.
  ~state_replicator_state() {
    abandon_requests();
  }

  // -- initialization ---------------------------------------------------------

  /// Continues where the log and the tables ended.
  result<> init(state_replicator_options xs, std::shared_ptr<log_store> log,
                std::shared_ptr<tables> db);

  /// Ends the actor, because `init` has failed.
  void refuse_start(const error& why);

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Outcome> on_command(proto::Command& x);

  caf::result<proto::Outcome> on_barrier();

  void on_peer(proto::PeerMessage& x);

  void on_link(peer_link_state& x);

  caf::result<proto::Reply> on_request(const proto::Request& x);

  void on_listener(lead_listener x);

  void on_facts(cluster_facts& x);

  void on_transfer(uint64_t to);

  void on_copied(const copied_tables& x);

  void on_flush();

  void on_tick();

  void on_exit();

  // -- parts of the handlers --------------------------------------------------

  /// Returns why *x* cannot be accepted at the moment, if so.
  std::optional<error> refuse(const proto::Command& x, size_t size) const;

  /// Packs waiting commands into entries and proposes them.
  void propose_waiting();

  void propose_entry(flight x);

  /// Writes the time of the proposal into an entry.
  void set_times(proto::Entry& x) const;

  /// Resumes the state time when this member begins to lead, and keeps the time
  /// in the tables recent.
  void look_after_clock();

  /// Ties waiting barriers to this turn's last entry, or to one of their own.
  void propose_barriers();

  void schedule_flush();

  /// Sends *x* to another member, if it can be reached.
  void send_out(peer_message&& x);

  /// Reports the outcome of pending entries as unknown, and refuses barriers.
  void fail_flights();

  /// Makes everything durable, applies committed entries, and answers.
  void end_turn();

  /// Stops using what is damaged. Any other cause ends the actor; if it is the
  /// disk, the process ends with it, and the keeper restarts that.
  void fail(const error& why);

  /// Ends the actor with `failed_check`, so that only this replica stops.
  void stop(const error& why);

  /// Answers all who wait, before the actor ends.
  void abandon_requests();

  // Committed entries: state_replicator_apply.cpp.

  result<> apply_committed();

  /// Applies *xs* at once and answers their proposers.
  result<> apply(const std::vector<committed_entry>& xs);

  /// Tells the FLOW_SCHEDULER which runs have changed.
  void tell_flows(const answers& xs);

  /// Records the new format of the tables.
  void take_format(uint32_t x);

  /// Applies one entry, and adds its outcomes and their promises to *out*.
  void apply_entry(table_view& view, const committed_entry& x, answers& out);

  // Members of the group: state_replicator_members.cpp.

  bool is_cluster() const {
    return options.group == cluster_group;
  }

  /// Returns all managers. In the cluster group, merges those in the config
  /// file with those in the tables.
  std::vector<proto::ManagerRow> roster() const;

  void tell_roster();

  /// Returns the newest table format that this group may use; 0 if that is not
  /// known, as while a member of the cluster group is absent.
  uint32_t common_format() const;

  /// Returns whether this is the cluster group before its first raise and its
  /// first shard.
  bool is_new() const;

  /// Returns whether a new cluster has waited long enough for absent founders.
  bool is_overdue() const;

  /// Returns whether a new cluster still waits to learn its founders' formats.
  bool awaits_founders() const;

  /// Proposes `oldest_served_format` at once, and a newer format if all members
  /// know it.
  void review_format();

  /// Records whether an entry may change the roster.
  void note_roster(const proto::Entry& x);

  /// Answers from this manager's tables, whoever leads.
  proto::Reply stale_tasks(const proto::Request& x) const;

  proto::Reply show_managers() const;

  caf::result<proto::Reply> change_manager(const proto::ManagerRequest& x);

  caf::result<proto::Reply> propose_manager(proto::ManagerRow x);

  proto::Reply transfer_lead(const std::string& to);

  /// Returns why manager *x* cannot be removed, if so.
  std::optional<error> refuse_removal(const std::string& x) const;

  /// Takes the next step towards the desired membership.
  result<> review_members();

  /// Records managers from the config file that the tables lack.
  void record_managers(const std::vector<proto::ManagerRow>& xs);

  /// Returns the number of shards that the cluster group knows.
  uint32_t shard_count() const;

  /// Creates missing shards.
  void record_shards();

  /// Proposes the group "files"; does not wait for it.
  proto::Reply found_files();

  /// Proposes a command without waiting for the outcome.
  void propose(proto::Command x);

  // Chunk files: state_replicator_chunks.cpp.

  bool has_chunk_files() const {
    return options.chunks && options.group == files_group;
  }

  /// Tells the rest of this manager who the members of "files" are.
  void share_members();

  /// Returns whether a majority of the current voters has the files of *x*.
  bool are_chunks_safe(const proto::Command& x);

  /// See `membership_facts::has_data`.
  bool have_chunks(const std::vector<member_record>& xs, uint64_t newcomer);

  /// Shows a manager as a learner until it votes in "files", and as a voter
  /// until it has left that group.
  void show_copying(proto::ManagersReply& out) const;

  /// Returns an error if a backup by an older client would lack chunk files.
  std::optional<error> refuse_old_backup(const proto::BackupRequest& x) const;

  // Transfer of tables: state_replicator_tables.cpp.

  /// Sends a member the part of the tables that it wants.
  void on_tables_wanted(const proto::PeerMessage& x);

  /// Handles a part of the leader's tables.
  void on_tables_part(const proto::PeerMessage& x);

  /// Fetches the leader's tables: its log does not reach back far enough.
  void on_behind(const snapshot_offer& x);

  void make_copy();

  /// Copies what is on disk, in a thread of its own; `on_copied` gets the copy.
  void start_copy();

  /// Asks for the next part, whether or not it has been asked for before.
  void ask_for_tables();

  /// Asks for the parts from `asked_to` up to the offset *end*.
  void ask_for_parts(uint64_t end);

  /// Logs why the leader's tables cannot be fetched, and drops what has
  /// arrived. A later offer starts over.
  void give_up_intake(const error& why);

  /// Drops an intake that has become pointless.
  void look_after_intake();

  /// Drops copies that nobody needs, and continues an intake.
  void look_after_tables();

  /// Returns whether it leads alone, so that no timer is urgent.
  bool is_at_rest() const;

  // Copies for backups: state_replicator_backup.cpp.

  caf::result<proto::Reply> on_backup(const proto::BackupRequest& x);

  /// Promises a copy that contains everything applied so far.
  proto::Reply begin_backup();

  proto::Reply backup_part(const proto::BackupRequest& x);

  /// Starts the copy that backups wait for, unless one is being made.
  void copy_for_backups();

  void deliver_to_backups(const copied_tables& x);

  void drop_backups();

  /// Trims the log, except for entries that a copy of the tables needs.
  result<> trim_log();

  void answer_barriers(uint64_t applied);

  void tell_listener();

  // A bad disk: state_replicator_disk.cpp.

  /// Records that the disk refused to write *what*.
  void struggle(const char* what, const error& why);

  /// Checks once a second for free space, lost files and damaged chunks.
  void watch_disk();

  void watch_files();

  void watch_chunks();

  /// Stops using what is known to be damaged.
  /// @returns Whether anything is.
  bool shun_damage();

  /// Goes on as a voter without tables.
  void lose_tables(const error& why);

  /// Ends the actor for good.
  void lose_log(const error& why);

  /// Does the same, and keeps later starts from voting, which find no damage.
  void lose_entries(const error& proof);

  /// Hands the lead to a manager with a better disk.
  void yield_lead();

  void watch_voters();

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "state_replicator";

  state_replicator_impl::pointer self;

  state_replicator_options options;

  std::shared_ptr<log_store> log_disk;

  std::shared_ptr<tables> store;

  std::optional<replica> member;

  std::vector<proposal> waiting;

  size_t waiting_bytes = 0;

  std::deque<flight> flights;

  /// Committed entries that the tables could not take yet.
  std::vector<committed_entry> backlog;

  /// Barriers that are not proposed yet.
  std::vector<promise> waiting_barriers;

  /// Proposed barriers, in the order of their entries.
  std::deque<barrier> barriers;

  std::map<uint64_t, peer> peers; ///< By member.

  std::optional<message_cutter> cutter;

  std::optional<message_joiner> joiner;

  lead_listener listener;

  /// The FLOW_SCHEDULER of a shard, while this manager leads it.
  run_listener flows;

  /// Last message to the listener.
  std::optional<lead_change> told;

  uint64_t trimmed = 0;

  bool flush_scheduled = false;

  bool disk_full = false;

  /// Whether the folder of the group was deleted: all that is written since is
  /// lost with this process.
  bool disk_gone = false;

  /// Whether the next tick must end a turn.
  bool stuck = false;

  /// Whether the disk refused the last turn.
  bool failing = false;

  /// Format of the tables; 0 if damage hides it.
  uint32_t format = 0;

  /// Time of the last proposal.
  caf::actor_clock::time_point proposed_at;

  // Membership.

  /// Since when all members know a newer format than that of the tables.
  std::optional<caf::actor_clock::time_point> upgradable;

  caf::actor_clock::time_point started_at;

  caf::actor_clock::time_point reviewed;

  /// Whether the listener must be told of changes in the group or the cluster.
  bool roster_changed = true;

  // Transfer of tables.

  /// Copy of the tables for members that are too far behind.
  std::shared_ptr<tables_copy> copy;

  bool copying = false;

  /// Earliest time for the next copy.
  caf::actor_clock::time_point copy_at;

  /// When a part of the copy was last requested.
  caf::actor_clock::time_point copy_used;

  /// Copies for backups, by the number that the client was given.
  std::map<uint64_t, backup_copy> backups;

  /// Backups that get the next copy.
  std::vector<uint64_t> next_backups;

  /// Backups that get the copy in progress; empty if that is for members.
  std::vector<uint64_t> copied_backups;

  /// First entry that must stay in the log; 0 if there is none.
  uint64_t keep_from = 0;

  /// The leader's tables, as far as they have arrived.
  std::optional<tables_intake> intake;

  /// Member that has them.
  uint64_t intake_from = 0;

  /// `delivered_index` of this member when the intake began.
  uint64_t intake_at = 0;

  caf::actor_clock::time_point ask_at;

  /// Offset of the first part that has not been asked for.
  uint64_t asked_to = 0;

  /// Earliest time for the next intake.
  caf::actor_clock::time_point intake_after;

  replica_care care;
};

/// Replicates the state of one group.
/// @param self The actor itself. It blocks on the disk, so spawn it with
///             `caf::detached` outside of tests.
/// @param options Limits and intervals.
/// @param log The durable log; the actor owns it.
/// @param store The tables behind the log. Only this actor changes them.
state_replicator_impl::behavior_type state_replicator(
  observed_pointer<state_replicator_impl, state_replicator_state> self,
  state_replicator_options options, std::shared_ptr<log_store> log,
  std::shared_ptr<tables> store);

/// Describes the state for `coppice inspect`.
std::string inspect_state(const state_replicator_state& x);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::copied_tables)
