// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// What is known about a cluster at one moment.
struct cluster_look {
  /// Unix time in milliseconds.
  int64_t now_ms = 0;
  proto::NodesReply nodes{};
  /// Managers as seen by the leader of the cluster group.
  proto::ManagersReply managers{};
  /// The same for each other group, by its name.
  std::map<std::string, proto::ManagersReply> group_managers{};
  proto::ShardsReply shards{};
  std::vector<proto::ServiceRow> services{};
  proto::RegenerationsReply regenerations{};
  /// The latest events, in order.
  proto::EventsReply events{};
  proto::CountsReply counts{};
  /// What is wrong with triggers.
  std::vector<proto::Concern> triggers{};
  /// What is wrong with credentials.
  std::vector<proto::Concern> credentials{};
  /// Whether workers can join a fleet.
  bool has_fleets = false;
  /// Reasons why no node can run a waiting task, by task id.
  std::map<std::string, std::string> reasons{};
};

/// Returns the concern for a check that has no result yet.
proto::Concern unknown_concern(const std::string& text);

/// Returns whether *x* makes `coppice status --check` fail.
bool is_problem(const proto::Concern& x);

/// Lists what is wrong or under way in a cluster, one sentence each: the worst
/// first, and among equals the oldest first. Empty if all is well. Whatever
/// shows a cluster to users starts with this list.
std::vector<proto::Concern> attention(const cluster_look& x);

} // namespace coppice
