// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "proto/launcher.pb.h"
#include "runtime/error.hpp"
#include "runtime/guarded.hpp"
#include "runtime/os/frame.hpp"
#include "runtime/os/unique_fd.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <unordered_map>

namespace coppice {

/// What the launcher reports about a command.
struct launch_event {
  proto::LaunchEvent event;
};

/// The actor that started a command.
using launch_observer = caf::typed_actor<caf::reacts_to<launch_event>>;

/// Consumes a progress line in the thread that reads the socket, so that lines
/// never queue up in a mailbox. Must not block.
/// @returns Whether to wake the observer with the event of this line.
using line_sink = std::function<bool(const proto::CommandLine&)>;

/// The sinks of the commands that have not ended, by id.
using line_sinks = guarded<std::unordered_map<uint64_t, line_sink>>;

/// Starts a command, and sends its events to *observer*.
struct launch_command {
  /// Its id must be unique in this process, see `next_launch_id`.
  proto::StartCommand start;
  launch_observer observer;
  /// Without a sink, progress lines are dropped.
  line_sink sink = nullptr;
};

/// Stops a command.
struct stop_command {
  proto::StopCommand stop;
};

/// Extends the time limit of a command that has one.
struct renew_command {
  proto::RenewCommand renew;
};

/// The LAUNCHER_LINK of a node: its end of the socket to the launcher.
using launcher_actor = caf::typed_actor<caf::reacts_to<launch_command>,
                                        caf::reacts_to<stop_command>,
                                        caf::reacts_to<renew_command>>;

/// An event from the launcher, or, if not *open*, the end of its connection.
struct launcher_heard {
  proto::LaunchEvent event;
  bool open = true;
};

/// LAUNCHER_LINK, including messages from its reader thread.
using launcher_link_impl
  = launcher_actor::extend<caf::reacts_to<launcher_heard>>;

/// The state of LAUNCHER_LINK.
struct launcher_link_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit launcher_link_state(launcher_link_impl::pointer selfptr)
    : self(selfptr) {}

  ~launcher_link_state();

  // -- handlers ---------------------------------------------------------------

  void on_launch(launch_command& x);

  void on_stop(const stop_command& x);

  void on_renew(const renew_command& x);

  void on_heard(launcher_heard& x);

  // -- parts of the handlers --------------------------------------------------

  /// Writes all of *x*; quits if that fails.
  result<> send(const proto::LaunchRequest& x);

  /// Ends LAUNCHER_LINK: without a launcher the node must not go on.
  void give_up(const std::string& why);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "launcher_link";

  launcher_link_impl::pointer self;

  unique_fd socket;

  /// Observers of the commands that have not ended, by id.
  std::unordered_map<uint64_t, launch_observer> observers;

  line_sinks sinks;

  std::thread reader;
};

/// Talks to the launcher. Writing blocks, so spawn it with `caf::detached`.
///
/// Quits with `caf::exit_reason::remote_link_unreachable` when the launcher is
/// gone. Whoever spawned it must then end the node: nobody else can start
/// commands or knows which ones still run.
/// @param self The actor itself.
/// @param socket One end of a stream socket pair; LAUNCHER_LINK takes
///               ownership.
launcher_link_impl::behavior_type
launcher_link(observed_pointer<launcher_link_impl, launcher_link_state> self,
              int socket);

/// Returns a command id that is unique in this process.
uint64_t next_launch_id();

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launch_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launch_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::renew_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::stop_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launcher_heard)
