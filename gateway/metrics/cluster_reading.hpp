// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstddef>
#include <optional>
#include <vector>

namespace coppice::api {

/// What the cluster said for one scrape. A part is absent if nobody answered.
struct cluster_numbers {
  /// Whether all parts are there.
  bool is_complete() const;

  std::optional<proto::ShardsReply> groups;
  std::optional<proto::NodesReply> nodes;
  std::optional<proto::CountsReply> counts;
  /// All pages that were read; *next* is set if there are more.
  std::optional<proto::TriggersReply> triggers;
  std::optional<proto::ServicesReply> services;
  /// The latest memory of each instance.
  std::optional<proto::HistoryReply> memory;
  std::optional<proto::RegenerationsReply> regenerations;

  std::optional<proto::FilesHead> files;
};

/// Collects the numbers of a cluster. Pure: it says what to ask, and the caller
/// does the asking.
class cluster_reading {
public:
  /// No more pages of triggers are asked for once there are this many.
  static constexpr int most_triggers = 5'000;

  cluster_reading();

  /// Returns what to ask next, in any order.
  std::vector<proto::Request> questions();

  /// Takes the answer to one of the questions, or its refusal.
  void take(proto::Reply said);

  /// Returns whether all questions were answered or refused.
  bool is_done() const noexcept {
    return next_.empty() && unanswered_ == 0;
  }

  const cluster_numbers& numbers() const noexcept {
    return numbers_;
  }

private:
  void ask_leaders(const proto::ShardsReply& x);

  void take_triggers(proto::TriggersReply& page);

  cluster_numbers numbers_;

  /// The pages so far.
  proto::TriggersReply triggers_;

  std::vector<proto::Request> next_;

  size_t unanswered_ = 0;
};

} // namespace coppice::api
