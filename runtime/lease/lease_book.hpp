// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "proto/task.pb.h"
#include "runtime/lease/worker_key.hpp"
#include "runtime/task/attempt_key.hpp"
#include "runtime/task/clocks.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

namespace coppice {

/// Time limits of a lease book.
struct lease_limits {
  /// Time that a lease lives without a report.
  std::chrono::milliseconds lease{10'000};
  /// Interval between calls of `lease_book::tick`.
  std::chrono::milliseconds tick{100};
  /// Time that a worker has to stop an attempt, beyond `clocks::stop`.
  std::chrono::milliseconds stop_grace{10'000};
  /// Longest time for which the silence of a restarting node does not count.
  std::chrono::milliseconds restart{120'000};
  /// Time that a patient lease lives without a report, if that is longer. Its
  /// owner may end it sooner.
  std::chrono::milliseconds patience{0};
};

/// Watches leased attempts for silence of their worker, lack of progress, and
/// total time.
///
/// Pure, and owned by the leader of a shard (TASK_TRACKER); a new leader fills
/// its own, and all clocks but the total one start in full. The caller passes
/// in the time. The book keeps a time of its own, which follows the caller's
/// but advances by at most two tick intervals from one tick to the next: if a
/// tick is more than one interval late, all deadlines shift by the rest, so a
/// stalled observer blames nobody for its delay.
///
/// A report of a worker costs the same whatever it holds: deadlines are
/// recomputed only when an earlier one of the attempt has passed.
class lease_book {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  /// A clock that ran out. Each is reported once.
  struct expiry {
    attempt_key key;
    worker_key worker;
    /// LEASE_EXPIRED if the worker was silent, TOTAL_TIMEOUT, ATTEMPT_TIMEOUT,
    /// STALLED, or what was passed to `stopping`.
    proto::Reason reason;
    /// True: the attempt has ended, whatever the worker says. False: the worker
    /// must be asked to stop it; if it is not erased within
    /// `lease_limits::stop_grace`, it is reported again as final.
    bool final;

    bool operator==(const expiry&) const = default;
  };

  /// What is known about a leased attempt.
  struct held {
    worker_key worker;
    clocks limits;
    /// Maximum silence of its worker.
    std::chrono::milliseconds patience{0};
    /// Whether the worker has reported that it prepares or runs the attempt.
    bool started = false;
    /// Unix time at which the command or function started; 0 until then.
    int64_t started_ms = 0;
    /// Whether an earlier leader leased it, and may know of a start.
    bool adopted = false;
    /// Last progress that was reported.
    proto::Progress progress;
    /// See `AttemptReport`.
    std::optional<proto::OutputEnd> output;
    int64_t resumed_bytes = -1;
    std::string checkpoint_refused;
    std::string transfer;
    std::string checkpoint_upload;
    std::string drain_wait;
    int64_t written_ms = 0;
    uint64_t peak_bytes = 0;
    std::optional<proto::LiveUsage> usage;
    /// It has sent a request as the owner of its task.
    bool has_used_token = false;

    /// The report from which the pace of its progress is measured.
    double first_percent = 0;
    int64_t first_progress_ms = 0;
    /// Why its worker was, or must be, asked to stop it.
    std::optional<proto::Reason> stopping;
    /// Whether a final expiry was reported, or it ended for another reason.
    bool ended = false;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @pre All limits are positive.
  explicit lease_book(lease_limits limits);

  // -- modifiers --------------------------------------------------------------

  /// Starts to watch *key* with fresh clocks, and forgets what was known about
  /// it.
  /// @param total_left Rest of the total clock; if not positive, that runs out
  ///                   with the next tick. Ignored if the clock is off.
  void grant(const attempt_key& key, const worker_key& worker,
             const clocks& limits, std::chrono::milliseconds total_left,
             time_point now);

  /// Does the same as `grant` for an attempt that an earlier leader leased.
  void adopt(const attempt_key& key, const worker_key& worker,
             const clocks& limits, std::chrono::milliseconds total_left,
             time_point now);

  /// Replaces the clocks of an attempt, unless it is being stopped. A stall
  /// clock that changes starts over. Unknown keys are ignored.
  void change_limits(const attempt_key& key, clocks limits,
                     std::chrono::milliseconds total_left, time_point now);

  /// Moves a running attempt to a later incarnation of its node. Its silence
  /// starts anew, and its other clocks go on.
  /// @returns False if it is not watched, has ended, or is not with *to* or an
  ///          earlier incarnation of that node.
  bool hand_over(const attempt_key& key, const worker_key& to, time_point now);

  /// Records whether *node* is in a planned restart, in which its silence does
  /// not count.
  void restarting(const std::string& node, bool is_restarting, time_point now);

  /// Stops watching *key*.
  /// @returns Whether it was watched.
  bool erase(const attempt_key& key);

  /// Records a keep-alive, which renews everything that *worker* holds.
  void heard(const worker_key& worker, time_point now);

  /// Records that the worker started *key*. The first report counts as
  /// progress. Unknown keys are ignored.
  /// @param started_ms Unix time, according to the worker.
  void started(const attempt_key& key, int64_t started_ms, time_point now);

  /// Records that the command of *key* has been running for *so_far*, which
  /// starts its attempt clock. The first report counts. A node enforces that
  /// clock itself, so it only runs out for a scheduling client.
  void running(const attempt_key& key, std::chrono::milliseconds so_far,
               time_point now);

  /// Records progress. The stall clock restarts if it differs from the last one
  /// in more than its time. Unknown keys are ignored.
  /// @returns Whether it differs.
  bool progress(const attempt_key& key, proto::Progress x, time_point now);

  /// Records which files an attempt waits for; empty: none. Its stall clock
  /// starts over when that ends. If it is being stopped, each change renews
  /// `lease_limits::stop_grace`.
  void transfers(const attempt_key& key, const std::string& what,
                 time_point now);

  /// Records the parts of a report that matter if the attempt is lost. Unknown
  /// keys are ignored.
  void details(const attempt_key& key, const proto::AttemptReport& x);

  /// Sets `held::has_used_token`. Unknown keys are ignored.
  void used_token(const attempt_key& key);

  /// Records that the worker is asked to stop *key*, e.g. because of a cancel.
  /// If it is not erased within the grace, a final expiry with *reason* is
  /// reported. The other clocks do not matter from then on.
  /// @returns Whether it is watched and was not being stopped already.
  bool stopping(const attempt_key& key, proto::Reason reason, time_point now);

  /// Records that *key* ended for another reason than a clock: none of its
  /// clocks is reported any more. Unknown keys are ignored.
  void end(const attempt_key& key);

  /// Does the same as `end` for an attempt whose worker was *silent* too long.
  void lose_patience(const attempt_key& key, std::chrono::milliseconds silent);

  /// Records proof that *worker* is dead.
  /// @returns What it held, in order; the book stops watching it.
  std::vector<attempt_key> node_gone(const worker_key& worker);

  /// Judges all attempts. Messages that wait must be handled before.
  /// @returns The clocks that ran out since the last tick, in an order that
  ///          depends only on the input.
  std::vector<expiry> tick(time_point now);

  // -- properties -------------------------------------------------------------

  /// Returns what is known about *key*, or null if it is not watched. Valid
  /// until the next modifier.
  const held* find(const attempt_key& key) const;

  /// Returns whether *key* seems to be unknown to its worker: the worker has
  /// reported at least half a lease after the grant, but never that *key*
  /// started. A silent worker proves nothing.
  bool overdue(const attempt_key& key) const;

  /// Returns for how long the worker of a patient attempt has been silent, if
  /// that is longer than a lease, and nothing else is ending the attempt.
  std::optional<std::chrono::milliseconds>
  silence_of(const attempt_key& key) const;

  /// Returns the attempts that have a `silence_of`.
  std::vector<attempt_key> silent() const;

  /// Returns the attempts for which *f* holds, in order.
  std::vector<attempt_key>
  select(const std::function<bool(const held&)>& f) const;

  /// Returns the time until an attempt times out; nothing if it never does.
  std::optional<std::chrono::milliseconds> time_left(const attempt_key& key,
                                                     time_point now) const;

  /// Returns the attempts whose last checkpoints were refused, in order.
  std::vector<attempt_key> unsaved() const;

  /// Returns the attempts that *worker* holds, in order.
  std::vector<attempt_key> held_by(const worker_key& worker) const;

  /// Returns the earlier incarnations of *worker* that hold attempts.
  std::vector<worker_key> holders_before(const worker_key& worker) const;

  /// Returns the watched attempts of the tasks from *first* to *last*.
  std::vector<attempt_key> held_between(const task_id& first,
                                        const task_id& last) const;

  /// Returns the number of attempts that *worker* holds.
  size_t count(const worker_key& worker) const;

  /// Returns the number of attempts that are watched.
  size_t size() const;

private:
  // -- member types -----------------------------------------------------------

  /// Time since the book was made, by its own clock.
  using book_time = std::chrono::nanoseconds;

  struct node_state {
    book_time heard;
    std::set<attempt_key> attempts;
    /// Its silence counts from here at the earliest.
    book_time excused{0};
    bool is_restarting = false;
  };

  struct entry {
    held facts;
    std::map<worker_key, node_state>::iterator node;
    /// Its element in `node_state::attempts`.
    std::set<attempt_key>::iterator in_node;
    book_time granted;
    /// Time of the last change of progress.
    book_time changed;
    /// End of the total clock.
    book_time total;
    /// End of the grace, if it is being stopped.
    book_time grace;
    /// Its entry in `wakes_`: no later than its next deadline.
    book_time wake;
    /// Start of the attempt clock.
    std::optional<book_time> running_since;
  };

  struct deadline {
    book_time at;
    proto::Reason reason;
  };

  // -- member functions -------------------------------------------------------

  /// Converts the caller's time *now* to the book's.
  book_time to_book(time_point now) const;

  /// Adds an attempt to those of a worker.
  void join(const attempt_key& key, entry& x, const worker_key& worker,
            book_time at);

  void leave(const attempt_key& key, entry& x);

  void set_clocks(entry& x, const clocks& limits,
                  std::chrono::milliseconds total_left, book_time at) const;

  static book_time silent_since(const entry& x);

  book_time grace_of(const entry& x) const;

  /// Returns when the attempt clock runs out; never if it does not run.
  static book_time end_of_attempt(const entry& x);

  deadline next_deadline(const entry& x) const;

  void schedule(const attempt_key& key, entry& x);

  expiry expire(const attempt_key& key, entry& x, const deadline& passed);

  // -- member variables -------------------------------------------------------

  lease_limits limits_;

  /// Time of the last tick, by the caller's clock and by the book's.
  std::optional<time_point> ticked_;
  book_time now_{0};

  std::unordered_map<attempt_key, entry> entries_;

  /// When to check an attempt again; one entry for each that has not ended.
  std::set<std::pair<book_time, attempt_key>> wakes_;

  /// Workers that hold attempts.
  std::map<worker_key, node_state> nodes_;
};

} // namespace coppice
