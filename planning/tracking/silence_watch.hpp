// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/tracking/cluster_info.hpp"
#include "planning/tracking/worker_sessions.hpp"
#include "runtime/dispatch/queue_reader.hpp"
#include "runtime/health/patience.hpp"
#include "runtime/lease/lease_book.hpp"
#include "storage/query/task_query.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Decides when a leader gives up the commands of silent nodes; see
/// `patience_for`.
class silence_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What a review reads.
  struct inputs {
    const table_view& view;
    const lease_book& book;
    const worker_sessions& sessions;
    const cluster_info& cluster;
    time_point now;
    int64_t wall_ms = 0;
    /// State time of the shard.
    int64_t state_ms = 0;
  };

  /// Asks which of these tasks could start without the silent nodes.
  struct capacity_query {
    std::vector<restart_need> needs;
    std::set<std::string> silent_nodes;
  };

  explicit silence_watch(patience_limits limits = {}) : limits_(limits) {}

  bool is_due(time_point now) const {
    return now >= next_review_ && candidates_.empty();
  }

  /// @returns The attempts that must be given up, whatever capacity is free.
  std::vector<attempt_key> review(const inputs& in);

  /// Returns what the last review still needs to know. No review is due until
  /// `on_capacity` has the answer.
  std::optional<capacity_query> query() const;

  /// @param fits For each task of the query; empty if the query has failed.
  /// @returns The attempts that must be given up.
  std::vector<attempt_key> on_capacity(const std::vector<bool>& fits);

  /// Ends attempts in *book*, unless their node has just come back.
  std::vector<lease_book::expiry> give_up(const std::vector<attempt_key>& keys,
                                          lease_book& book);

  /// Describes how long *key* will be waited for, if its node is silent.
  std::optional<std::string> explain(const attempt_key& key,
                                     const lease_book& book) const;

private:
  /// A command on a silent node, as of the last review.
  struct awaited_command {
    std::string node;
    stake work;
    std::chrono::milliseconds silent{0};
    /// Rest of the wait if another worker has capacity, and otherwise.
    std::chrono::milliseconds with_capacity{0};
    std::chrono::milliseconds at_most{0};
    /// For a candidate; see `restart_need`.
    std::set<std::string> own_nodes{};
  };

  awaited_command weigh(const inputs& in, const attempt_key& key,
                        const stake& work) const;

  patience_limits limits_;
  time_point next_review_;
  std::map<attempt_key, awaited_command> awaited_;

  /// Attempts that are given up if another worker has the capacity for them.
  /// One rank stands for its gang.
  std::vector<attempt_key> candidates_;

  /// Commands that were given up and have not started again, with their
  /// classes. They get the free capacity first.
  std::map<attempt_key, uint32_t> displaced_;
};

} // namespace coppice
