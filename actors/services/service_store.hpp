// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/observed.hpp"
#include "actors/services/service_messages.hpp"
#include "storage/tables/tables.hpp"

#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <memory>
#include <string>

namespace coppice {

/// The state of the SERVICE_STORE: the journals of services in one shard, for
/// their owners. It keeps nothing in memory; the tables decide what an owner
/// may do.
struct service_store_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit service_store_state(service_store_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  // -- parts of the handlers --------------------------------------------------

  caf::result<proto::Reply> change(proto::JournalCommand x);

  /// Answers from the local tables, without a proof of the lead.
  ///
  /// The reader misses nothing. The journal must be in the reader's epoch, so
  /// these tables have the reader's `take` and everything that earlier owners
  /// appended; stale tables lack that epoch. Whatever follows the `take` was
  /// appended by the reader itself, which knows how far that goes: an item that
  /// these tables lack is refused.
  proto::Reply read(const proto::ReadJournal& x) const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "service_store";

  service_store_actor::pointer self;

  /// Name of the shard, for messages.
  std::string group;

  std::shared_ptr<const tables> store;

  state_replicator_actor replicator;
};

/// Keeps the journals of services; lives while this manager leads the shard.
/// @param self The actor itself.
/// @param group Name of the shard.
/// @param store The tables that *replicator* writes.
/// @param replicator Where changes are proposed.
service_store_actor::behavior_type
service_store(observed_pointer<service_store_actor, service_store_state> self,
              std::string group, std::shared_ptr<const tables> store,
              state_replicator_actor replicator);

} // namespace coppice
