// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "proto/command.pb.h"
#include "runtime/batch.hpp"
#include "runtime/lease/lease_book.hpp"
#include "runtime/lease/report_batch.hpp"
#include "runtime/task/attempt_key.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// The leases of one scheduling client in one shard: the progress of each, by
/// when its client must report on it, and how it ended.
///
/// Pure, and owned by a SCHEDULING_CLIENT. The caller passes in the time; as in
/// a `lease_book`, nobody is blamed for a late tick.
class client_leases {
public:
  // -- member types -----------------------------------------------------------

  using time_point = lease_book::time_point;

  /// A lease that is live, or whose end is not durable yet.
  struct held {
    /// When the client got it, Unix time in milliseconds.
    int64_t started_ms = 0;
    /// Size of the checkpoint that came with it; -1 if there was none.
    int64_t resumed_bytes = -1;
    /// Last progress that the client reported.
    proto::Progress progress;
    /// Why the client must stop, if it must.
    std::optional<proto::Reason> stop;
    /// How it ended; kept until that is durable.
    std::optional<proto::FinishCommand::Item> end;
    /// Number of its last checkpoint.
    uint32_t checkpoints = 0;
    /// Whether it is queued for a report.
    bool is_queued = false;
  };

  using held_map = std::map<attempt_key, held>;

  // -- constructors, destructors, and assignment operators --------------------

  /// @param lease Time that a lease lives without news.
  /// @param tick Interval between calls of `expired`.
  client_leases(std::chrono::milliseconds lease,
                std::chrono::milliseconds tick);

  // -- modifiers --------------------------------------------------------------

  /// Adds a lease.
  /// @returns False if it was refused or given back before: nobody may have it.
  bool grant(const attempt_key& key, int64_t wall_ms, time_point now);

  /// Records that a lease ended before it reached the client.
  void give_back(const attempt_key& key, proto::FinishCommand::Item end);

  /// Records a keep-alive. Unknown keys are ignored.
  void heard(const attempt_key& key, time_point now);

  /// Records progress, unless it says nothing new.
  void progress(const attempt_key& key, proto::Progress x, int64_t wall_ms);

  /// Records that the client must stop, even before the lease arrives. A cancel
  /// overrides all other reasons.
  void stop(const attempt_key& key, proto::Reason why);

  /// Records how a lease ended; only the first end counts.
  void finish(const attempt_key& key, proto::FinishCommand::Item end);

  /// Forgets a lease that has ended.
  void erase(const attempt_key& key);

  /// Forgets a lease that somebody else has ended; if it has not arrived yet,
  /// refuses it when it does.
  void refuse(const attempt_key& key);

  /// Returns leases whose client was silent for too long, each once.
  std::vector<attempt_key> expired(time_point now);

  /// Records that a request of the client got *keys*.
  void remember(const std::string& request, std::vector<attempt_key> keys,
                time_point now);

  /// Queues every lease for a report, behind those that are queued already.
  void queue_all();

  /// Moves queued leases into *out*, oldest first, up to *limit*.
  /// @returns The leases whose finishes are in *out*.
  std::vector<attempt_key> fill(proto::Report& out,
                                batch_limit limit = report_limit);

  // -- properties -------------------------------------------------------------

  /// Returns the state of a lease, or null. Valid until the next modifier.
  const held* find(const attempt_key& key) const;

  held* find(const attempt_key& key);

  /// Returns whether a lease exists and has not ended.
  bool is_live(const attempt_key& key) const;

  /// Returns whether a lease exists and is queued for a report.
  bool is_queued(const attempt_key& key) const;

  /// Returns whether any lease is queued for a report.
  bool has_queued() const {
    return !report_queue_.empty();
  }

  const held_map& all() const {
    return held_;
  }

  size_t size() const {
    return held_.size();
  }

  /// Returns the leases that a request got, without those that have ended, or
  /// `nullopt` if the request is unknown or too old.
  std::optional<std::vector<attempt_key>>
  recall(const std::string& request) const;

private:
  // -- member types -----------------------------------------------------------

  struct answered {
    std::vector<attempt_key> keys;
    time_point at;
  };

  // -- member functions -------------------------------------------------------

  void forget_requests(time_point now);

  // -- member variables -------------------------------------------------------

  /// Tracks each lease as a worker of its own, because each needs its own news.
  lease_book clock_;

  held_map held_;

  /// The leases with `is_queued`, oldest first.
  std::vector<attempt_key> report_queue_;

  /// Reasons to stop that arrived before their leases.
  std::map<attempt_key, proto::Reason> early_stops_;

  std::set<attempt_key> refused_;

  std::map<std::string, answered> requests_;

  /// Ids of the requests, oldest first.
  std::deque<std::string> request_order_;
};

} // namespace coppice
