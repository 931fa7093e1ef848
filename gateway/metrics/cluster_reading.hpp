// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstddef>
#include <optional>
#include <vector>

namespace coppice::api {

/// The cluster's replies for one scrape. A field is absent if its query failed.
struct cluster_metric_data {
  /// Returns whether all replies are present, not counting `files`.
  bool is_complete() const;

  std::optional<proto::ShardsReply> groups;
  std::optional<proto::NodesReply> nodes;
  std::optional<proto::CountsReply> counts;
  /// All pages that were read; *next* is set if there are more.
  std::optional<proto::TriggersReply> triggers;
  std::optional<proto::ServicesReply> services;
  /// The latest memory usage of each instance.
  std::optional<proto::HistoryReply> memory;
  std::optional<proto::RegenerationsReply> regenerations;

  std::optional<proto::FilesHead> files;
};

/// Collects the cluster's metrics for one scrape. Does no I/O: the caller sends
/// the queries and passes the replies back.
class cluster_reading {
public:
  /// No more pages of triggers are asked for once there are this many.
  static constexpr int max_scraped_triggers = 5'000;

  cluster_reading();

  /// Returns the queries to send next, in any order.
  std::vector<proto::Request> questions();

  /// Handles the reply to one query, which may be an error.
  void take(proto::Reply reply);

  /// Returns whether every query has a reply.
  bool is_done() const noexcept {
    return next_.empty() && unanswered_ == 0;
  }

  const cluster_metric_data& numbers() const noexcept {
    return numbers_;
  }

private:
  void queue_leader_queries(const proto::ShardsReply& x);

  void on_triggers_page(proto::TriggersReply& page);

  cluster_metric_data numbers_;

  /// The pages of triggers received so far.
  proto::TriggersReply triggers_;

  std::vector<proto::Request> next_;

  size_t unanswered_ = 0;
};

} // namespace coppice::api
