// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/lease/report_batch.hpp"
#include "runtime/task/attempt_ref.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace coppice {

/// The attempts that a worker holds: running, or ended and not acknowledged.
///
/// Pure: the EXECUTOR owns one, runs what is admitted, and sends what `fill`
/// puts into hellos and reports. An attempt is running from `admit` to `finish`
/// or `refuse`, finished until its report is acknowledged, then forgotten.
class attempt_table {
public:
  // -- member types -----------------------------------------------------------

  /// What to do with an assignment.
  enum class verdict {
    /// It is new, and held from then on: run it.
    admitted,
    /// It was held already.
    repeated,
    /// A manager was told that it is unknown here, so it must never run.
    refused,
    /// It was told to stop before it arrived.
    stopped,
  };

  // -- constants --------------------------------------------------------------

  /// Number of refused attempts that are remembered. They matter only while a
  /// message that assigns them may still arrive.
  static constexpr size_t max_refused = 65'536;

  static constexpr size_t max_late_ends = 32;

  // -- modifiers --------------------------------------------------------------

  /// Judges an assignment, and holds the attempt if it is new.
  verdict admit(const attempt_key& key);

  /// Makes the start and the success of *key* not `urgent` while other attempts
  /// run, so that a sweep of short commands needs few reports and commits.
  void allow_late_reports(const attempt_key& key);

  /// Records that the code of *key* started at Unix time *started_ms*.
  /// @param resumed_bytes See `Attempt`.
  void started(const attempt_key& key, int64_t started_ms,
               int64_t resumed_bytes = -1);

  /// Records the end of a running attempt's output.
  void wrote(const attempt_key& key, proto::OutputEnd x);

  /// Records which files an attempt waits for; empty: none.
  /// @param is_background It does not wait for them: they are a checkpoint.
  void transfers(const attempt_key& key, std::string what,
                 bool is_background = false);

  /// Records why the last checkpoint was not saved; empty if it was.
  void checkpoint_refused(const attempt_key& key, const std::string& why);

  /// Records what a drain waits for; empty: nothing.
  void delays_drain(const attempt_key& key, std::string what);

  /// Records when a command wrote its restart files, Unix time in milliseconds.
  void wrote_restart_files(const attempt_key& key, int64_t at_ms);

  /// Moves what is known of a running attempt to *to*, and refuses *from*.
  /// @pre *to* was just admitted.
  void renumber(const attempt_key& from, const attempt_key& to);

  /// Records the most memory that an attempt has used so far.
  void used(const attempt_key& key, uint64_t peak_bytes);

  /// Records what the command of an attempt uses.
  void measured(const attempt_key& key, proto::LiveUsage x);

  /// Records the state of a rank, which the other ranks may be waiting for.
  void report_rank(const attempt_key& key, proto::RankReport x);

  /// Records progress of a running attempt.
  void progress(const attempt_key& key, proto::Progress x);

  /// Ends a running attempt; what was recorded of it is added to *item*.
  /// @returns False if it is not running.
  bool finish(const attempt_key& key, proto::FinishCommand::Item item);

  /// Ends an attempt that was not admitted; *item* says why.
  void reject(const attempt_key& key, proto::FinishCommand::Item item);

  /// Forgets *key*, reports nothing about it, and never admits it again.
  void refuse(const attempt_key& key);

  /// Remembers to stop *key* if it is assigned later: messages of two managing
  /// actors can overtake each other.
  /// @returns False if it is held or refused already.
  bool stop_early(const attempt_key& key, proto::Reason reason);

  /// Moves the news since the last report into *x*, up to `report_limit`.
  /// @pre *x* has its number.
  /// @returns Whether there was any.
  bool fill(proto::Report& x);

  /// Records that a report was acknowledged: its contents are durable.
  /// @returns The finished attempts that are forgotten as a result.
  std::vector<attempt_key> acknowledged(uint64_t number);

  /// Records that the connection was lost: everything that is not acknowledged
  /// must be reported again.
  void connection_lost();

  /// Makes the next report name each running attempt that has anything to say,
  /// even if that has not changed.
  void repeat_running();

  // -- properties -------------------------------------------------------------

  /// Adds all held attempts to *x*.
  void fill(proto::Hello& x) const;

  /// Returns the ends that are not acknowledged, ordered by attempt.
  std::vector<proto::FinishCommand::Item> unacknowledged() const;

  /// Returns the end of *key* if that is not acknowledged; else null.
  const proto::FinishCommand::Item* end_of(const attempt_key& key) const;

  /// Returns whether *key* is held, running or finished.
  bool holds(const attempt_key& key) const;

  /// Returns whether *key* is running.
  bool runs(const attempt_key& key) const;

  /// Returns the highest held attempt of *task*, or 0.
  uint32_t latest(const task_id& task) const;

  /// Returns whether there is news that should not wait for the next
  /// keep-alive: a start or an end.
  bool urgent() const {
    return urgent_starts_ > 0
           || due_.size()
                > (running_.empty() ? 0 : std::min(late_ends_, max_late_ends));
  }

  /// Returns whether there is any news.
  bool news() const {
    return !changed_.empty() || !due_.empty();
  }

  /// Returns the number of finishes that wait for a report.
  size_t due() const {
    return due_.size();
  }

  size_t running() const {
    return running_.size();
  }

  /// Returns the number of finishes that are not acknowledged.
  size_t finished() const {
    return finished_.size();
  }

  /// Returns why *key* must be stopped as soon as it is assigned.
  std::optional<proto::Reason> early_stop(const attempt_key& key) const;

private:
  // -- member types -----------------------------------------------------------

  struct running_attempt {
    int64_t started_ms = 0;
    int64_t resumed_bytes = -1;
    proto::Progress progress;
    std::optional<proto::OutputEnd> output;
    std::string checkpoint_refused;
    std::string transfer;
    std::string checkpoint_upload;
    std::string drain_wait;
    int64_t written_ms = 0;
    uint64_t peak_bytes = 0;
    std::optional<proto::LiveUsage> usage;
    std::optional<proto::RankReport> rank;
    /// Whether *output* must still be reported.
    bool has_written = false;
    /// Whether it is in `changed_`.
    bool changed = false;
    /// Whether its start or its *rank* must still be reported.
    bool fresh = false;
    bool may_report_late = false;
  };

  /// Keys in order of arrival; the oldest ones are dropped.
  template <class Value>
  struct bounded {
    std::unordered_map<attempt_key, Value> entries;
    std::deque<attempt_key> order;

    bool add(const attempt_key& key, Value x) {
      if (!entries.try_emplace(key, x).second)
        return false;
      order.push_back(key);
      if (order.size() > max_refused) {
        entries.erase(order.front());
        order.pop_front();
      }
      return true;
    }
  };

  // -- member functions -------------------------------------------------------

  void add_finished(const attempt_key& key, proto::FinishCommand::Item item);

  void mark_changed(const attempt_key& key, running_attempt& x);

  static proto::AttemptReport status_of(const attempt_key& key,
                                        const running_attempt& x);

  void fill_attempts(report_batch& batch);

  std::vector<attempt_key> fill_finishes(report_batch& batch);

  // -- member variables -------------------------------------------------------

  std::unordered_map<attempt_key, running_attempt> running_;

  /// Number of the entries in `due_` that are not urgent.
  size_t late_ends_ = 0;

  std::unordered_map<attempt_key, proto::FinishCommand::Item> finished_;

  /// Running attempts with news; some may have ended since.
  std::vector<attempt_key> changed_;

  /// Number of unreported starts among them.
  size_t urgent_starts_ = 0;

  /// Finished attempts that were in no report on this connection, oldest first.
  /// Some may have been forgotten since.
  std::deque<attempt_key> due_;

  /// Unacknowledged reports, and the finishes in each.
  std::deque<std::pair<uint64_t, std::vector<attempt_key>>> in_flight_;

  bounded<bool> refused_;

  bounded<proto::Reason> early_stops_;
};

} // namespace coppice
