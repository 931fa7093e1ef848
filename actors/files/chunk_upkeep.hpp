// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "files/chunks/manager_chunks.hpp"
#include "runtime/health/node_troubles.hpp"
#include "storage/tables/tables.hpp"

#include <caf/event_based_actor.hpp>

#include <memory>

namespace coppice {

struct chunk_upkeep_options {
  manager_chunks_ptr chunks;

  /// This manager's replica of the group "files", and its STATE_REPLICATOR.
  std::weak_ptr<const tables> store;
  caf::actor_addr replicator;

  /// The DIRECTORY.
  api_actor front;

  /// Receives the warnings that `coppice status` shows.
  std::shared_ptr<node_troubles> troubles;
};

/// Maintains this manager's chunk files by running a `chunk_keeper` in a thread
/// once a second. The actor ends when the replicator does.
/// @param self The actor itself.
caf::behavior chunk_upkeep(caf::event_based_actor* self,
                           chunk_upkeep_options options);

} // namespace coppice
