// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/tracking/worker_sessions.hpp"
#include "proto/cluster.pb.h"
#include "runtime/lease/lease_book.hpp"
#include "storage/rows/task_tables.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Keeps the ranks of each leased gang together: they launch once all are
/// ready, and stop once one does. All of this follows from the tables and from
/// the workers' reports, so a new leader needs nothing from its predecessor.
class gang_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What the leader must do.
  struct steps {
    /// To be proposed.
    std::vector<proto::LaunchGangCommand> launches;

    /// To be sent to the workers of their attempts.
    std::vector<proto::RankOrder> orders;

    /// The ranks that must be stopped, and are not yet.
    std::vector<attempt_key> stops;
  };

  /// How often orders are repeated, and the tables read without an event.
  static constexpr std::chrono::seconds interval{1};

  /// Begins to watch a rank that is leased.
  void add(const task_id& gang, const attempt_key& rank);

  /// Records a report. Unknown ranks are ignored, here and below.
  void on_report(const attempt_key& rank, const proto::RankReport& x);

  /// Records that the gang of *rank* has changed in the tables.
  void on_change(const attempt_key& rank);

  /// Returns the gang of a rank; nothing for any other attempt.
  std::optional<task_id> find_gang(const attempt_key& rank) const {
    auto i = gang_of_.find(rank);
    return i == gang_of_.end() ? std::nullopt : std::optional{i->second};
  }

  bool is_due(time_point now) const {
    return !gangs_.empty() && now >= due_at_;
  }

  /// Returns the steps that are due, and forgets the gangs that have ended.
  steps reconcile(const table_view& view, const lease_book& book,
                  time_point now);

  /// Describes for users what the current attempt of a gang waits for.
  std::vector<std::string>
  explain(const table_view& view, const lease_book& book,
          const worker_sessions& sessions, const attempt_key& gang) const;

private:
  struct watched_gang {
    /// The last report of each rank; empty before its first.
    std::map<task_id, proto::RankReport> reports;

    time_point due_at{};

    /// When the launch was last proposed and ordered, and the end last ordered.
    std::optional<time_point> proposed_at;
    std::optional<time_point> ordered_at;
    std::optional<time_point> finished_at;

    /// The reason in the last order to save. Absent: an earlier leader may have
    /// sent any.
    std::optional<proto::Reason> save_reason;

    /// The last order for a round of copies, and when it was sent.
    std::string round_order;
    std::optional<time_point> round_ordered_at;

    /// A leak of another rank that rank 0 has not been told of.
    std::optional<proto::Vital> leak;
  };

  /// Finds the steps of one gang.
  struct gang_reconciler;

  watched_gang* find(const attempt_key& rank);

  /// By the attempt of rank 0.
  std::map<attempt_key, watched_gang> gangs_;

  /// The gang of each rank.
  std::map<attempt_key, task_id> gang_of_;

  time_point due_at_{};
};

} // namespace coppice
