// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/health/health_messages.hpp"
#include "actors/services/service_messages.hpp"
#include "actors/tasks/task_messages.hpp"
#include "storage/tables/tables.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace coppice {

/// From GROUP to the DIRECTORY: who answers for the group. While this manager
/// does not lead, at most the replicator is valid.
struct lead_info {
  std::string group;
  local_job_scheduler_actor scheduler;
  local_task_tracker_actor tracker;
  /// Set only for the cluster group.
  local_information_centre_actor centre;
  state_replicator_actor replicator;
  /// Tables of the group, if this manager has them; null for a shard.
  std::shared_ptr<const tables> store;
  /// Newest term that this manager knows.
  uint64_t term = 0;
  /// Whether this manager leads the group.
  bool leads = false;
  /// The CLIENT_DESK; set only for a shard.
  api_actor desk{};
  /// The FLOW_SCHEDULER; set only for a shard.
  run_listener flows{};
  /// Set only for a shard.
  service_store_actor journals{};
  /// Set only for the cluster group.
  service_placer_actor placer{};
  /// Set only for the cluster group.
  regenerator_actor regenerator{};
  /// The TRIGGER_SCHEDULER; set only for the cluster group.
  api_actor triggers{};
  /// The FILE_DESK.
  api_actor files{};
  /// The FILE_COLLECTOR; set only for the group "files".
  caf::actor collector{};
};

/// The DIRECTORY, as the other actors of the node see it.
using local_directory_actor
  = leader_listener::extend<caf::reacts_to<lead_info>>;

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::lead_info)
