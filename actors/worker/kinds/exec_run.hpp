// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/worker/launcher_link.hpp"
#include "actors/worker/task_run.hpp"
#include "actors/worker/task_run_log.hpp"
#include "runtime/guarded.hpp"
#include "runtime/progress/progress_digest.hpp"

#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// Stops the attempt.
struct stop_exec {
  std::chrono::milliseconds grace{0};
};

/// Asks the command to save a checkpoint soon.
struct want_checkpoint {};

/// Tells what became of a checkpoint: empty if it is durable, else why not.
struct exec_checkpoint_saved {
  std::string problem;
};

/// The EXEC_RUN of one attempt of the kind "exec", including its timers.
using exec_run_actor = launch_observer::extend<
  caf::reacts_to<stop_exec>, caf::reacts_to<want_checkpoint>,
  caf::reacts_to<exec_checkpoint_saved>, caf::reacts_to<caf::flush_atom>,
  caf::reacts_to<caf::tick_atom>>;

/// Settings that all commands of a node share.
struct exec_settings {
  launcher_actor launcher;
  /// Where `coppice` in a command finds the cluster (COPPICE_ADDRESS).
  std::string client_address;
  /// Whether each has its own thread, as it blocks on the disk; not in tests.
  bool threads = true;
};

/// Returns the starter for attempts of the kind "exec".
run_starter exec_starter(caf::actor_system& sys, exec_settings settings);

/// The state of EXEC_RUN.
struct exec_run_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit exec_run_state(exec_run_actor::pointer selfptr) : self(selfptr) {}

  // -- initialization ---------------------------------------------------------

  void init(exec_settings xs, run_observer to, run_start what);

  // -- handlers ---------------------------------------------------------------

  void on_event(const proto::LaunchEvent& x);

  void on_stop(const stop_exec& x);

  void on_want_checkpoint();

  void on_checkpoint_saved(const exec_checkpoint_saved& x);

  /// Sends the progress and the checkpoint that were held back.
  void on_flush();

  /// Checks how much output there is.
  void on_tick();

  // -- parts of the handlers --------------------------------------------------

  /// Creates the folder and writes the checkpoint of the last attempt.
  result<> prepare();

  proto::StartCommand command() const;

  /// Looks at what is new in the digest.
  void on_lines();

  void schedule_flush();

  void on_exited(const proto::CommandExited& x);

  /// Passes on the newest checkpoint that waits and can be read.
  void save_checkpoint();

  void note_unsaved(const std::string& why);

  /// Adds a note to the output of the command.
  void note(std::string_view text);

  void say_ended(proto::FinishCommand::Item end);

  template <class T>
  void say(T what) {
    self->send(observer, run_event{start.key, std::move(what)});
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "exec_run";

  exec_run_actor::pointer self;

  exec_settings settings;

  run_observer observer;

  run_start start;

  /// Where relative paths of the command begin.
  std::filesystem::path folder;

  uint64_t id = 0;

  /// Number of OOM kills on this machine when the attempt started.
  uint64_t oom_kills = 0;

  /// Filled by the reader thread of LAUNCHER_LINK.
  std::shared_ptr<guarded<progress_digest>> digest
    = std::make_shared<guarded<progress_digest>>();

  std::unique_ptr<task_log> log_file;

  std::optional<output_guard> guard;

  bool flush_scheduled = false;

  /// Whether further checkpoints wait for the next flush.
  bool holds_checkpoints = false;

  /// Number of checkpoints that were not saved, and when one was last noted.
  uint64_t unsaved = 0;
  std::chrono::steady_clock::time_point unsaved_noted_at;
};

/// Runs the command of one attempt through the launcher.
/// @param self The actor itself.
/// @param settings Settings that all commands share.
/// @param observer Receives the events of the attempt.
/// @param start The attempt.
exec_run_actor::behavior_type
exec_run(observed_pointer<exec_run_actor, exec_run_state> self,
         exec_settings settings, run_observer observer, run_start start);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::stop_exec)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::want_checkpoint)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::exec_checkpoint_saved)
