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
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

namespace coppice {

/// What the launcher reports about a command.
struct launch_event {
  proto::LaunchEvent event;
};

/// Returns the id of the command that *x* is about; 0 for any other event.
uint64_t launch_id_of(const proto::LaunchEvent& x);

/// The actor that started a command.
using launch_observer = caf::typed_actor<caf::reacts_to<launch_event>>;

/// The observers of the commands that have not ended, by id.
using launch_observers = guarded<std::unordered_map<uint64_t, launch_observer>>;

/// Starts a command, and sends its events to *observer*.
struct launch_command {
  /// Its id must be unique in this process, see `next_launch_id`.
  proto::StartCommand start;
  launch_observer observer;
};

/// Sends the events of a command that the launcher has kept to *observer*.
struct adopt_command {
  uint64_t id = 0;
  launch_observer observer;
};

/// Makes the launcher forget commands that have a note.
struct forget_commands {
  std::vector<uint64_t> ids;
};

/// Stops a command.
struct stop_command {
  proto::StopCommand stop;
};

/// Extends the time limit of a command that has one.
struct renew_command {
  proto::RenewCommand renew;
};

/// Says how much memory a command uses.
struct note_memory {
  proto::NoteMemory memory;
};

/// Freezes a command for a while, or lets it go on.
struct pause_command {
  proto::PauseCommand pause;
};

struct signal_command {
  proto::SignalCommand signal;
};

/// The LAUNCHER_LINK of a node: its end of the socket to the launcher.
using launcher_actor = caf::typed_actor<
  caf::reacts_to<launch_command>, caf::reacts_to<stop_command>,
  caf::reacts_to<renew_command>, caf::reacts_to<adopt_command>,
  caf::reacts_to<forget_commands>, caf::reacts_to<note_memory>,
  caf::reacts_to<pause_command>, caf::reacts_to<signal_command>>;

/// The launcher has closed its socket, or sent garbage.
struct launcher_closed {};

/// LAUNCHER_LINK, including messages from its reader thread.
using launcher_link_impl
  = launcher_actor::extend<caf::reacts_to<launcher_closed>>;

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

  void on_memory(const note_memory& x);

  void on_pause(const pause_command& x);

  void on_signal(const signal_command& x);

  void on_adopt(const adopt_command& x);

  void on_forget(const forget_commands& x);

  // -- parts of the handlers --------------------------------------------------

  /// Writes all of *x*; quits if that fails.
  result<> send(const proto::LaunchRequest& x);

  /// Ends LAUNCHER_LINK: without a launcher the node must not go on.
  void give_up(const std::string& why);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "launcher_link";

  launcher_link_impl::pointer self;

  unique_fd socket;

  launch_observers observers;

  /// Sends the events to their observers.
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

/// Asks the launcher for the commands that earlier incarnations have left.
/// Blocks, and must be called before LAUNCHER_LINK gets *socket*.
result<proto::KeptCommands> list_kept_commands(int socket);

/// Returns a command id that this process has not used, nor any earlier one
/// that `list_kept_commands` has told of.
uint64_t next_launch_id();

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launch_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launch_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::adopt_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::forget_commands)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::renew_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::stop_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::launcher_closed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::note_memory)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::pause_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::signal_command)
