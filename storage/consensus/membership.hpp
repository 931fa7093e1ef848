// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/consensus/configuration.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns the upper half of the member numbers of the manager *name*, which is
/// the same for all of them. The lower half is drawn when the data folder is
/// made, because a manager that lost its folder is another member.
/// @returns Never 0.
uint32_t manager_tag(std::string_view name) noexcept;

/// Returns the tag of the manager that a member belongs to.
inline uint32_t tag_of(uint64_t member) noexcept {
  return static_cast<uint32_t>(member >> 32);
}

/// Sources for the list of managers.
struct manager_sources {
  /// From the config file.
  std::vector<proto::ManagerRow> configured;

  /// From the tables of the cluster group.
  std::vector<proto::ManagerRow> stored;
  /// Whether *configured* is only an earlier copy of *stored*, whose addresses
  /// then count.
  bool is_copy = false;
};

/// Returns all managers: first those of the config file, with the addresses
/// given there, then those that only the tables know. The tables decide whether
/// a manager was removed.
std::vector<proto::ManagerRow> known_managers(manager_sources x);

/// What the leader of a group knows about current and possible members.
struct membership_facts {
  uint64_t leader = 0;

  std::vector<member_record> members;

  /// Members whose replicas can be reached, without the leader: the last known
  /// number of each manager.
  std::vector<uint64_t> connected;

  /// Tags of the managers that must leave.
  std::vector<uint32_t> removed;

  /// Last index of the leader's log.
  uint64_t last_index = 0;

  /// Returns the index up to which a member has the leader's log.
  std::function<uint64_t(uint64_t)> match;

  /// Returns whether these voters have the data that is kept outside the log.
  /// Also gets the learner that is about to vote, or 0.
  std::function<bool(const std::vector<member_record>&, uint64_t)> has_data
    = [](auto&, auto) { return true; };

  /// Tags of the managers that should vote.
  std::vector<uint32_t> wanted{};

  /// The voters of the group "files", which take the longest to get ready;
  /// empty if they are not known.
  std::vector<uint64_t> file_voters{};
};

/// If the leader was removed, returns a voter that can take over. The leader
/// must not wait for newcomers, because they may refuse its connections.
std::optional<uint64_t> next_leader(const membership_facts& x);

/// Returns the next step to a group that has every manager that can be reached
/// and none that was removed, or `nullopt` if there is none at the moment.
///
/// A newcomer starts as a learner and votes once it has caught up. If its
/// manager was a member before and lost its data, the former member is removed
/// right before that. No step leaves the group without a majority that can be
/// reached. One step at a time: see `is_one_change`.
///
/// A removed voter stays while a manager that should vote is not ready, unless
/// it cannot be reached, or is not ready itself.
std::optional<std::vector<member_record>>
next_members(const membership_facts& x);

} // namespace coppice
