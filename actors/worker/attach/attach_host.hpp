// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "actors/worker/launcher_link.hpp"
#include "runtime/guarded.hpp"
#include "runtime/service/local_services.hpp"
#include "worker/commands/session_threads.hpp"

#include <caf/typed_response_promise.hpp>

#include <map>
#include <memory>
#include <optional>
#include <string>

namespace coppice {

/// The running command that a session is about.
struct session_target {
  uint64_t launch_id = 0;
  pid_t pid = 0;

  /// For `coppice exec`: the side command, which runs next to the target.
  proto::StartCommand side{};
};

/// A client's request within a session. The request that opens the session
/// needs a target.
struct session_request {
  proto::AttachRequest what;
  session_target target{};
};

/// The main process of a command has ended.
struct target_ended {
  uint64_t launch_id = 0;
};

/// Sent by the thread of a session when it has frames for the client.
struct frames_waiting {
  std::string session;
};

/// The ATTACH_HOST of a worker, which serves the sessions of `coppice exec`,
/// `signal` and `forward`.
using attach_host_actor = api_actor::extend<
  caf::replies_to<session_request>::with<proto::Reply>,
  caf::reacts_to<target_ended>, caf::reacts_to<frames_waiting>,
  caf::reacts_to<launch_event>, caf::reacts_to<caf::tick_atom>>;

struct attach_host_options {
  launcher_actor launcher;
  std::shared_ptr<local_services> services;
};

/// A client's session with a running command, such as one of `coppice exec`.
struct attach_session {
  /// Launch id of the command that the session is attached to; 0 once that has
  /// ended.
  uint64_t target = 0;
  uint32_t attempt = 0;
  bool is_for_port = false;

  /// Set if the target is an instance of a service.
  std::optional<service_instance> instance{};

  std::shared_ptr<frame_mailbox> frames{};

  /// Launch id of the side command that `coppice exec` runs; 0 if there is
  /// none, or it has ended.
  uint64_t side = 0;

  /// The streams of the side command, until a thread takes them at its start.
  std::optional<side_streams> streams{};

  /// The target and its side commands. A forwarded port may belong to any of
  /// them.
  std::shared_ptr<guarded<group_meter::commands>> commands{};

  /// The client's long poll for frames, and its deadline.
  std::optional<caf::typed_response_promise<proto::Reply>> reader{};
  /// When `reader` is answered even if there are no frames.
  caf::actor_clock::time_point answer_at{};

  /// When the client last sent a request.
  caf::actor_clock::time_point heard_at{};
};

struct attach_host_state {
  explicit attach_host_state(attach_host_actor::pointer selfptr)
    : self(selfptr) {}

  /// Ends all sessions, and their commands.
  ~attach_host_state();

  attach_host_state(const attach_host_state&) = delete;

  attach_host_state& operator=(const attach_host_state&) = delete;

  // -- handlers ---------------------------------------------------------------

  /// Handles a request about a service.
  caf::result<proto::Reply> on_request(proto::Request& x);

  caf::result<proto::Reply> on_session_request(session_request& x);

  void on_launch_event(const proto::LaunchEvent& x);

  void on_target_ended(uint64_t launch_id);

  void on_tick();

  // -- parts of the handlers --------------------------------------------------

  result<> open(session_request& x);

  result<> launch(session_request& x, attach_session& out);

  void on_side_command_started(attach_session& x,
                               const proto::CommandStarted& how);

  /// Replies to the client's pending long poll, if there is one.
  void answer_reader(attach_session& x);

  void stop_side_command(const attach_session& x);

  /// Stops a session's side command and closes its streams. The session stays
  /// in `sessions`, so that a repeated opening request has no effect.
  void close(attach_session& x);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "attach_host";

  attach_host_actor::pointer self;

  attach_host_options options;

  std::map<std::string, attach_session> sessions;

  bool is_ticking = false;
};

attach_host_actor::behavior_type
attach_host(observed_pointer<attach_host_actor, attach_host_state> self,
            attach_host_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::session_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::target_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::frames_waiting)
