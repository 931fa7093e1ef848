// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/worker/kinds/checkpoint_file.hpp"
#include "actors/worker/kinds/exec_command.hpp"
#include "actors/worker/launcher_link.hpp"
#include "actors/worker/output_watch.hpp"
#include "actors/worker/task_run.hpp"
#include "actors/worker/task_run_log.hpp"
#include "runtime/os/memory_meter.hpp"

#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace coppice {

/// Starts or adopts an attempt, which has its `launch_id`.
struct start_exec {
  run_observer observer;
  run_start start;
};

/// Asks a command to save a checkpoint soon.
struct want_checkpoint {
  uint64_t id = 0;
};

/// Tells why a checkpoint of a command is not durable.
struct checkpoint_refused {
  uint64_t id = 0;
  std::string why;
};

/// From the thread that has read a checkpoint.
struct checkpoint_read {
  uint64_t id = 0;
  checkpoint_content content;
};

/// From the thread that has measured the commands.
struct memory_read {
  memory_meter::reading reading;
};

/// The EXEC_HOST of a node: follows all its attempts of the kind "exec".
using exec_host_actor = launch_observer::extend<
  caf::reacts_to<start_exec>, caf::reacts_to<stop_command>,
  caf::reacts_to<want_checkpoint>, caf::reacts_to<checkpoint_refused>,
  caf::reacts_to<checkpoint_read>, caf::reacts_to<memory_read>,
  caf::reacts_to<caf::tick_atom>>;

/// Start options of the EXEC_HOST.
struct exec_host_options {
  launcher_actor launcher;
  command_settings commands;
  /// Whether to read checkpoints and memory in threads of their own; not in
  /// tests.
  bool threads = true;
  /// Gets the memory that all commands use.
  std::shared_ptr<std::atomic<uint64_t>> used_bytes
    = std::make_shared<std::atomic<uint64_t>>();
};

/// Returns the starter for attempts of the kind "exec".
run_starter exec_starter(exec_host_actor host);

/// An attempt of the kind "exec" whose end has not been passed on.
struct exec_attempt {
  exec_attempt(start_exec x, secret_store_ptr secrets)
    : observer(std::move(x.observer)),
      start(std::move(x.start)),
      guard(start.log_file, start.output),
      output(start.log_file, std::move(secrets)) {}

  run_observer observer;
  run_start start;
  output_guard guard;
  output_watch output;
  /// Whether it was told to stop: then exit status 0 is no success.
  bool is_stopped = false;
  /// When to check the size of its output.
  caf::actor_clock::time_point look_at;
  /// Number of OOM kills on this machine before it started.
  uint64_t oom_kills = 0;
  /// Has no pid until it has started. Its peak is kept up to date.
  proto::CommandStarted process;
  /// Its memory when that was last measured.
  uint64_t used_bytes = 0;
  proto::Progress progress;
  /// Checkpoints that wait while another is read.
  checkpoint_files named;
  bool is_reading = false;
  /// Waits for its last checkpoint to be read.
  std::optional<proto::FinishCommand::Item> end;
  /// Number of checkpoints that were not saved, and when one was last noted.
  uint64_t unsaved = 0;
  caf::actor_clock::time_point unsaved_noted_at;
};

/// The state of the EXEC_HOST.
struct exec_host_state {
  using time_point = caf::actor_clock::time_point;

  // -- constructors, destructors, and assignment operators --------------------

  explicit exec_host_state(exec_host_actor::pointer selfptr) : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_start(start_exec& x);

  void on_event(proto::LaunchEvent& x);

  void on_want_checkpoint(uint64_t id);

  void on_checkpoint_read(checkpoint_read& x);

  /// Checks how much output there is.
  void on_tick();

  // -- memory (exec_host_memory.cpp) ------------------------------------------

  /// Begins to measure all commands.
  void measure();

  void on_memory_read(const memory_read& x);

  /// Returns whether only measuring keeps *x* within its memory.
  static bool is_policed(const exec_attempt& x);

  // -- parts of the handlers --------------------------------------------------

  /// Returns an attempt; null if it has ended.
  exec_attempt* find(uint64_t id);

  void launch(exec_attempt& x);

  void started(exec_attempt& x, const proto::CommandStarted& how);

  void add_news(exec_attempt& x, proto::CommandNews& news);

  void exited(exec_attempt& x, const proto::CommandExited& how);

  /// Reads the next checkpoint, or else passes on the end and erases *x*.
  void go_on(exec_attempt& x);

  /// Makes sure that `on_tick` is called no later than *at*.
  void look_by(time_point at);

  /// Returns the number of OOM kills on this machine, as read within *age*.
  uint64_t count_oom_kills_within(std::chrono::seconds age);

  void note_unsaved(exec_attempt& x, const std::string& why);

  template <class T>
  void say(const exec_attempt& x, T what) {
    self->send(x.observer, run_event{x.start.key, std::move(what)});
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "exec_host";

  exec_host_actor::pointer self;

  exec_host_options options;

  /// By their ids with the launcher.
  std::unordered_map<uint64_t, exec_attempt> attempts;

  time_point next_tick = time_point::max();

  /// Belongs to the thread of `measure` while that runs.
  std::shared_ptr<memory_meter> meter = std::make_shared<memory_meter>();

  /// When to measure next, and when that last ended.
  time_point measure_at;
  time_point measured_at;

  bool is_measuring = false;

  /// Pause between measurements while any command `is_policed`.
  time_point::duration policing_pause{0};

  uint64_t oom_kills = 0;

  std::optional<time_point> oom_kills_read_at;
};

/// Runs commands through the launcher. It blocks on the data folder's disk, so
/// spawn it with `caf::detached` outside of tests.
/// @param self The actor itself.
exec_host_actor::behavior_type
exec_host(observed_pointer<exec_host_actor, exec_host_state> self,
          exec_host_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::start_exec)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::want_checkpoint)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::checkpoint_refused)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::checkpoint_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::memory_read)
