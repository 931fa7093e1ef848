// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/services/snapshot_run.hpp"
#include "runtime/service/journal_loader.hpp"

#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// STATE_KEEPER: saves and restores the state of one process.
using state_keeper_actor = caf::typed_actor<
  // Restores the last saved state of the process at that port. Answers with
  // what went wrong; if that is empty, the process may have requests.
  caf::replies_to<caf::put_atom, uint16_t>::with<std::string>,
  // Saves the state of that process. Durable once the answer is an empty text.
  caf::replies_to<caf::get_atom, uint16_t>::with<std::string>>;

/// STATE_KEEPER with the messages of its SNAPSHOT_RUN.
using state_keeper_impl
  = state_keeper_actor::extend<caf::reacts_to<snapshot_made>>;

/// Start options of STATE_KEEPER.
struct state_keeper_options {
  journal_place place;
  std::string path;
  api_actor cluster;
  /// Time limit for an answer of the process.
  std::chrono::milliseconds patience{30'000};
};

/// The state of STATE_KEEPER. It saves the state as a snapshot of the service's
/// journal, after an item without events that only marks the save.
struct state_keeper_state {
  // -- member types -----------------------------------------------------------

  using promise = caf::typed_response_promise<std::string>;

  // -- constructors, destructors, and assignment operators --------------------

  explicit state_keeper_state(state_keeper_impl::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  caf::result<std::string> restore(uint16_t port);

  caf::result<std::string> capture(uint16_t port);

  void on_snapshot(const snapshot_made& x);

  // -- parts of the handlers --------------------------------------------------

  void on_taken(const proto::Reply& x);

  void on_loaded(result<journal_loader::loaded> x);

  void save(uint16_t from);

  void on_appended(const proto::Reply& x);

  void ask(proto::Request x, std::function<void(const proto::Reply&)> f);

  /// Answers the request under way.
  void finish(std::string problem);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "state_keeper";

  state_keeper_impl::pointer self;

  state_keeper_options options;

  /// The request under way; there is only one at a time.
  std::optional<promise> waiting;

  uint16_t port = 0;

  proto::JournalHead head;
  /// Whether *head* is known.
  bool has_journal = false;

  /// State that is being saved.
  std::string bytes;

  /// Fingerprints of `bytes` and of the last saved state: the state may be
  /// large, so it is not saved again unless it has changed.
  std::string coming;

  std::string saved;
};

/// Saves and restores the state of a process. Blocks, so spawn it with
/// `caf::detached`.
/// @param self The actor itself.
state_keeper_impl::behavior_type
state_keeper(observed_pointer<state_keeper_impl, state_keeper_state> self,
             state_keeper_options options);

} // namespace coppice
