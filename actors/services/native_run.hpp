// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/services/instance.hpp"
#include "actors/services/snapshot_run.hpp"
#include "runtime/service/journal_loader.hpp"
#include "runtime/service/native_core.hpp"
#include "runtime/service/open_calls.hpp"
#include "runtime/service/service_faults.hpp"

#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace coppice {

/// A request for the service, from any thread.
struct native_call {
  proto::ServiceCall call;
  /// From `open_calls`.
  uint64_t ticket = 0;
};

/// The NATIVE_RUN of one instance.
using native_run_actor = instance_actor::extend<caf::reacts_to<native_call>,
                                                caf::reacts_to<snapshot_made>,
                                                // Checks what is due.
                                                caf::reacts_to<caf::tick_atom>,
                                                // Takes the journal again.
                                                caf::reacts_to<caf::open_atom>>;

/// Start options of NATIVE_RUN.
struct native_run_options {
  instance_start start;
  instance_surroundings here;
  std::function<std::unique_ptr<native_service>()> make;

  std::shared_ptr<service_faults> faults = std::make_shared<service_faults>();

  /// Lives as long as the thread of the service.
  std::shared_ptr<open_calls> calls = std::make_shared<open_calls>();
  /// Whether snapshots are made in threads of their own; off in tests.
  bool threads = true;
  /// A snapshot is made once the events since the last one are larger than both
  /// that snapshot and this.
  uint64_t snapshot_bytes = uint64_t{1} << 20;
  /// First and longest pause before the journal is asked again; it doubles.
  std::chrono::milliseconds first_pause{50};
  std::chrono::milliseconds last_pause{2'000};
  /// First and longest pause after a failed snapshot; it doubles.
  std::chrono::milliseconds first_snapshot_pause{10'000};
  std::chrono::milliseconds last_snapshot_pause{600'000};
};

/// The state of NATIVE_RUN, the only writer of its journal until it is fenced.
struct native_run_state {
  // -- member types -----------------------------------------------------------

  using clock = native_core::clock;

  // -- constructors, destructors, and assignment operators --------------------

  explicit native_run_state(native_run_actor::pointer selfptr)
    : self(selfptr) {}

  ~native_run_state();

  // -- initialization ---------------------------------------------------------

  void init(native_run_options xs);

  // -- handlers ---------------------------------------------------------------

  void on_open();

  void on_call(native_call& x);

  void on_leave();

  void on_owner(clock::time_point since);

  void on_tick();

  void on_snapshot(const snapshot_made& x);

  // -- parts of the handlers --------------------------------------------------

  void on_taken(const proto::Reply& x);

  void on_loaded(result<journal_loader::loaded> x);

  /// Returns the function by which others hand requests to this service.
  service_handler make_handler();

  /// Returns a service object without state.
  result<std::unique_ptr<native_service>> make_service() const;

  /// Retries after a pause, or gives up if retrying is pointless.
  void on_trouble(const error& why);

  /// Appends, looks up and answers whatever is due.
  void pump();

  void append(proto::JournalAppend x);

  void on_appended(const proto::Reply& x);

  void look_up(uint64_t sequence);

  void on_looked_up(uint64_t sequence, const proto::Reply& x);

  void answer_all();

  void consider_snapshot();

  /// Replaces a service object whose `apply` has thrown with one from the
  /// journal.
  void reload();

  /// Describes a call into this instance.
  proto::CodeFault culprit(uint64_t call, std::string cause = {}) const {
    return fault_of({options.start.who, options.start.epoch}, call,
                    std::move(cause));
  }

  void ask(proto::Request x, std::function<void(const proto::Reply&)> f);

  void say(proto::ServiceStatus status, const std::string& why = {});

  /// Answers whoever still waits, reports *status* and ends.
  void finish(proto::ServiceStatus status, const std::string& why);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "native_run";

  native_run_actor::pointer self;

  native_run_options options;

  journal_place place;

  /// Latest head that the journal reported.
  proto::JournalHead head;

  std::optional<native_core> core;

  /// Start time of this actor.
  clock::time_point began{};

  std::chrono::milliseconds pause{0};

  bool leaving = false;

  bool over = false;

  bool snapshot_under_way = false;

  /// Why the last snapshot has failed, for users; empty if it has not.
  std::string warning;

  std::chrono::milliseconds snapshot_pause{0};

  clock::time_point snapshot_not_before{};

  bool ticking = false;
};

/// Runs a native service. Its code may block: spawn with `caf::detached`.
/// @param self The actor itself.
native_run_actor::behavior_type
native_run(observed_pointer<native_run_actor, native_run_state> self,
           native_run_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::native_call)
