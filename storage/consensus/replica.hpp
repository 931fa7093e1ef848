// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/consensus/configuration.hpp"
#include "storage/consensus/consensus_engine.hpp"
#include "storage/consensus/freshness.hpp"
#include "storage/consensus/log_entry.hpp"
#include "storage/consensus/log_store.hpp"
#include "storage/consensus/log_tail.hpp"
#include "storage/consensus/peer_message.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Options of a replica.
struct replica_options {
  /// Number of this member; not 0.
  uint64_t id = 0;

  /// First members of the group; one is enough. Read only if the log is empty:
  /// later the log itself says who is a member. If there are none, this member
  /// waits until a leader takes it in.
  std::vector<uint64_t> voters;

  /// Whether this member is known to have written its log before. An empty log
  /// then means that its votes and entries are lost.
  bool had_log = false;

  std::chrono::milliseconds election_timeout{500};

  std::chrono::milliseconds heartbeat{50};

  bool pre_vote = true;

  /// Seed for the election timers; should differ between members.
  uint32_t seed = 0;

  // Limits for each follower on what was sent and not acknowledged. The engine
  // counts entries; their maximum size turns that into a limit in bytes.

  uint32_t max_inflight_entries = 16;

  size_t max_inflight_bytes = size_t{8} << 20;

  /// Maximum size of a proposal.
  size_t max_entry_bytes = size_t{240} << 10;

  /// Maximum size of a message with more than one entry.
  size_t max_message_bytes = size_t{256} << 10;

  /// So many bytes of entries may take long to reach a follower. They are sent
  /// again only if it says that it lacks them.
  size_t slow_bytes = size_t{2} << 10;

  // What `trim` leaves for followers that are behind, whichever is less.

  uint32_t trailing_entries = 4096;

  size_t trailing_bytes = size_t{64} << 20;

  /// Data of applied entries that stays in memory for followers, in bytes.
  size_t tail_bytes = size_t{16} << 20;
};

/// A leader's tables that a member needs, because the entries that it lacks are
/// gone from the leader's log.
struct snapshot_offer {
  uint64_t leader = 0;
  log_position last; ///< Last entry in the tables.
};

/// State of a replica after a turn.
struct turn {
  role current_role = role::follower;
  uint64_t term = 0;
  uint64_t leader = 0; ///< 0 if unknown.
  uint64_t commit_index = 0;
  bool role_changed = false;
  bool term_changed = false;
  bool leader_changed = false;
  bool has_written = false;

  /// This member led and has lost the lead, even if it leads again in a newer
  /// term: the outcome of all uncommitted proposals is unknown.
  bool leadership_lost = false;

  /// The leader's log no longer reaches this member, which needs the leader's
  /// tables. Reported again until it has them: fetch them, drop this replica
  /// and `start` another one on them.
  std::optional<snapshot_offer> missing_snapshot;
};

/// One member of a replicated log: drives the engine, its store and its
/// messages in the order that Raft requires.
///
/// The caller makes any number of calls to `propose`, `receive` and `tick` and
/// then ends the turn with `finish_turn`, which makes all of it durable in ONE
/// transaction. No clock, no threads, no network: time is an argument and never
/// goes back. The caller owns the tables behind the log: it applies what
/// `next_committed` returns and reports that with `applied`.
class replica {
public:
  // -- member types -----------------------------------------------------------

  using time_point = consensus_engine::time_point;

  /// Takes a message to send. It may lose the message, but cannot give it back.
  using outbox = std::function<void(peer_message&&)>;

  // -- constructors, destructors, and assignment operators --------------------

  /// Starts on the contents of *store*; an empty one gets the bootstrap entry.
  /// @param store Must outlive the replica.
  /// @param applied Last entry that the tables behind the log durably contain,
  ///                0 if none. Nothing up to it is returned again. Its term may
  ///                be 0 if unknown. The configuration is that of tables that
  ///                came from a leader: if the log does not lead up to them, it
  ///                is dropped and continues after them.
  /// @returns `ec::corrupt_store` if log and tables do not match,
  ///          `ec::invalid_argument` if the options cannot work,
  ///          `ec::storage_failure`.
  static result<replica> start(const replica_options& options, log_store& store,
                               const log_base& applied, time_point now);

  // -- modifiers --------------------------------------------------------------

  /// Appends *data* to the log at the end of the turn.
  /// @returns The position that it will have if it commits. It has committed
  ///          once `next_committed` returns an entry with this index AND term;
  ///          if the lead is lost before that, the outcome is unknown.
  ///          `ec::not_leader` if this member does not lead,
  ///          `ec::invalid_argument` if *data* is too large.
  result<log_position> propose(std::string data);

  /// Proposes an entry without data. Its commit proves that this member was
  /// still the leader after the call.
  result<log_position> propose_barrier();

  /// Proposes that the tables have format *x* from this entry on.
  /// @pre All members know the format.
  result<log_position> propose_format(uint32_t x);

  /// Hands the lead over to voter *to*, or to any voter if it is 0. Accepts no
  /// proposals meanwhile; gives up after an election timeout.
  result<> transfer(uint64_t to, time_point now);

  /// Makes *xs* the members of the group from the returned entry on. Until that
  /// is committed, nothing tells whether it will be.
  /// @returns `ec::not_leader` if this member does not lead, or has not proved
  ///          it yet. `ec::invalid_argument` if it is not exactly one change
  ///          (see `is_one_change`), lets a new member vote at once, or drops
  ///          this member. `ec::overloaded` if the previous change is not
  ///          committed, or the new voter has not caught up: try again.
  result<log_position> change_members(std::vector<member_record> xs,
                                      time_point now);

  /// Handles a message from another member.
  /// @returns `ec::protocol_violation` if it makes no sense (it is ignored), or
  ///          `ec::corrupt_store` if this member's log contradicts the
  ///          leader's: it must stop then.
  result<> receive(const peer_message& x, time_point now);

  /// Records that the connection to member *id* has ended. If that is the
  /// leader, a missed heartbeat starts the election, instead of the timeout.
  void lost_link(uint64_t id, time_point now);

  /// Records that the caller's tables are damaged. This member keeps its log
  /// and its vote, but gets no more entries and is never `ready_to_lead`.
  void lose_tables() noexcept {
    has_tables_ = false;
  }

  /// Advances the time. Call it when `next_timeout()` has come.
  result<> tick(time_point now);

  /// Carries out everything pending. What may leave before this member's own
  /// disk is done (a leader's entries for its followers) goes to *send* first,
  /// then all is made durable in one transaction, then the rest is sent.
  /// @returns `ec::storage_failure` if the store failed: nothing of this turn
  ///          was answered or committed, nothing is lost, and the next call
  ///          tries again. Until that succeeds nothing is sent, so the others
  ///          elect another leader. Any other error is final.
  result<turn> finish_turn(time_point now, const outbox& send);

  /// Returns the next committed entries in order, at most *max_bytes* of data,
  /// but at least one entry if there is any. Call it until it returns none.
  result<std::vector<committed_entry>> next_committed(size_t max_bytes);

  /// Records that the caller has applied everything up to *index*.
  void applied(uint64_t index);

  /// Records that the tables are durable up to *index*: the log before it,
  /// except for a trailing part, is dropped at the end of the turn.
  /// @pre *index* was returned by `next_committed`, or passed to `start`.
  result<> trim(uint64_t index, time_point now);

  // -- properties -------------------------------------------------------------

  /// Returns whether this member leads and has applied everything that earlier
  /// leaders committed. Only then may its tables be queried.
  bool ready_to_lead() const;

  bool has_tables() const noexcept {
    return has_tables_;
  }

  /// Returns whether a leader has proved that this member's log lacks entries
  /// that it has confirmed, as after a rollback of its disk.
  bool has_lost_entries() const noexcept {
    return has_lost_entries_;
  }

  /// Returns whether the lead was lost since the last turn that ended well, or
  /// the last call.
  bool take_lost_lead() noexcept {
    return std::exchange(lost_, false);
  }

  /// Returns when to call `tick` and `finish_turn` next.
  time_point next_timeout() const;

  uint64_t id() const noexcept {
    return options_.id;
  }

  role current_role() const {
    return engine_.current_role();
  }

  uint64_t term() const {
    return engine_.state().term;
  }

  /// Returns the leader of the current term, or 0 if it is unknown.
  uint64_t leader() const;

  /// Returns the last index that is committed and on this member's disk.
  uint64_t commit_index() const noexcept;

  /// Returns the index of the last entry returned by `next_committed`.
  uint64_t delivered_index() const noexcept {
    return delivered_;
  }

  uint64_t last_index() const noexcept {
    return tail_.last();
  }

  /// Returns the index after the last trimmed entry.
  uint64_t first_index() const noexcept {
    return base_.position.index + 1;
  }

  /// Returns the members in the newest configuration of the log; empty if this
  /// member has not been taken in yet.
  result<std::vector<member_record>> members() const;

  /// Returns whether this member votes and is alone in the group: then it leads
  /// as long as it lives. Cheap, unlike `members`.
  bool alone() const;

  /// Returns the index up to which member *id* is known to have this leader's
  /// log; 0 if unknown.
  uint64_t match_index(uint64_t id) const {
    return engine_.match_index(id);
  }

  /// Returns when the caller's tables last lacked nothing that this member, a
  /// follower, had heard of; `nullopt` if it never heard of a leader.
  std::optional<time_point> complete_at() const {
    return freshness_.complete_at();
  }

  /// Returns the position that must be sent with tables that end at *index*.
  /// @pre `first_index() <= index + 1 && index <= delivered_index()`
  log_base position_at(uint64_t index) const;

private:
  // -- member types -----------------------------------------------------------

  /// Entries that this leader has sent to a follower, without a gap.
  struct shipment {
    /// The entry before the first one.
    uint64_t after = 0;
    uint64_t last = 0;
    time_point began{};
    /// When the last heartbeat was sent past them.
    time_point passed{};
  };

  // -- constructors, destructors, and assignment operators --------------------

  replica(const replica_options& options, log_store& store, log_image image,
          uint64_t applied);

  // -- modifiers --------------------------------------------------------------

  result<log_position> enqueue(entry_type type, std::string data);
  result<> submit(std::span<const log_entry> xs);
  result<> submit_proposals();
  result<> step(const peer_message& x, std::span<const log_entry> entries);
  result<> step_append(const peer_message& x);
  result<> step_parts(const peer_message& x);
  void note_offer(const peer_message& x);
  result<> carry_out(engine_update x, std::span<const log_entry> passed);
  void append(uint64_t first, std::span<const log_entry> xs);
  void cut(uint64_t index);
  void enqueue_messages(std::vector<engine_message>&& xs);
  /// Leaves entries out of an append that are still on their way, and adds a
  /// heartbeat that may overtake them.
  void ship(engine_message& x);

  /// Forgets the shipment that a reply shows to be lost.
  void note_rejection(const peer_message& x);

  result<> fill(engine_message&& x);
  result<> note_role(const engine_update& x);
  result<> note_commit();
  result<> persist();
  void send_early(const outbox& send);
  void send_all(const outbox& send);
  turn report();

  // -- properties -------------------------------------------------------------

  append_entries skip_committed(const append_entries& x) const;
  result<> check_change(const std::vector<member_record>& before,
                        const std::vector<member_record>& after) const;
  error not_leader() const;
  result<std::vector<log_entry>> read(uint64_t from, uint64_t to,
                                      size_t max_bytes) const;
  /// Returns whether the entries after *index* in *x* have `slow_bytes`.
  bool is_slow(const shipment& x, uint64_t index) const;

  uint64_t term_of(uint64_t index) const;
  const configuration_record& configuration_at(uint64_t index) const;
  bool dirty() const;

  // -- member variables -------------------------------------------------------

  replica_options options_;

  log_store* store_;

  consensus_engine engine_;

  /// Latest time that was passed in.
  time_point now_{};

  // The log: base, heads of all entries after it, data of the last ones.

  log_base base_;

  std::deque<log_head> heads_;

  log_tail tail_;

  /// Configuration in force at the base, and all after it.
  std::vector<configuration_record> configurations_;

  /// Encoded configuration with only this member.
  std::string lone_configuration_;

  // What is on disk, and what must still be written there.

  hard_state durable_state_;

  uint64_t durable_index_;

  /// Lowest index that was cut off and is still on disk; 0 if none.
  uint64_t truncate_from_ = 0;

  std::optional<log_base> trim_;

  // How far the log is known to be committed, and how far the caller is.

  uint64_t commit_;

  uint64_t delivered_;

  uint64_t applied_;

  /// Last snapshot that the engine knows of.
  uint64_t snapshot_;

  /// By follower.
  std::map<uint64_t, shipment> shipments_;

  // Work and results of the current turn.

  std::vector<log_entry> proposals_;

  std::vector<peer_message> waiting_;

  std::optional<snapshot_offer> missing_snapshot_;

  /// Set if a follower could not be served because the log cannot be read.
  std::optional<error> fault_;

  bool leading_ = false;

  bool has_tables_ = true;

  bool has_lost_entries_ = false;

  /// Whether the store refused the last write.
  bool is_failing_ = false;

  bool lost_ = false;

  /// Entry by which this member proves its lead; index 0 if there is none.
  log_position barrier_;

  /// Member that sent entries last, and its term.
  uint64_t heard_from_ = 0;

  uint64_t heard_term_ = 0;

  freshness freshness_;

  /// State reported by the last turn.
  turn reported_;
};

} // namespace coppice
