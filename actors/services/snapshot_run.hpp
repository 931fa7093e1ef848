// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "runtime/service/journal_loader.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace coppice {

/// From SNAPSHOT_RUN: the head after the snapshot, or why there is none.
struct snapshot_made {
  proto::JournalHead head;
  std::string problem;

  /// The problem is in the service's code or state, and not in the cluster.
  bool is_fault_of_service = false;
};

using snapshot_observer = caf::typed_actor<caf::reacts_to<snapshot_made>>;

/// SNAPSHOT_RUN: makes one snapshot of a service, and ends.
using snapshot_run_actor = caf::typed_actor<caf::reacts_to<caf::open_atom>>;

/// Start options of SNAPSHOT_RUN.
struct snapshot_run_options {
  journal_place place;
  proto::JournalHead head;
  /// Makes service objects without state, to be loaded from the journal; null
  /// if *bytes* is the state as of the last item.
  std::function<std::unique_ptr<native_service>()> make{};

  /// Reported if one of those objects crashes.
  proto::CodeFault culprit{};
  std::string bytes{};
  api_actor cluster;
  snapshot_observer observer;
};

/// The state of SNAPSHOT_RUN. It builds a second service object from the last
/// snapshot and the events since, so the first one never waits, however large
/// its state is.
struct snapshot_run_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit snapshot_run_state(snapshot_run_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_open();

  // -- parts of the handlers --------------------------------------------------

  void on_loaded(result<journal_loader::loaded> x);

  /// Sends the first chunk of *state*, which covers all items through *after*.
  void begin(std::string state, uint64_t after);

  void send_chunk();

  void on_sent(const proto::Reply& x);

  void ask(proto::Request x, std::function<void(const proto::Reply&)> f);

  void finish(proto::JournalHead head, std::string problem);

  /// Ends without a snapshot.
  void fail(const error& why);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "snapshot_run";

  snapshot_run_actor::pointer self;

  snapshot_run_options options;

  std::string bytes;

  uint64_t through = 0;

  uint32_t chunk = 0;
};

/// Makes a snapshot. `save` may take long: spawn with `caf::detached`.
/// @param self The actor itself.
snapshot_run_actor::behavior_type
snapshot_run(observed_pointer<snapshot_run_actor, snapshot_run_state> self,
             snapshot_run_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::snapshot_made)
