// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/files/file_line.hpp"
#include "actors/observed.hpp"
#include "actors/worker/environments/preparation.hpp"
#include "actors/worker/kinds/checkpoint_file.hpp"
#include "actors/worker/kinds/exec_command.hpp"
#include "actors/worker/launcher_link.hpp"
#include "actors/worker/output_watch.hpp"
#include "actors/worker/task_run.hpp"
#include "actors/worker/task_run_log.hpp"
#include "files/attempt_files.hpp"
#include "files/resume_files.hpp"
#include "files/transfer_retries.hpp"
#include "runtime/guarded.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/task/leak_watch.hpp"

#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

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

/// From the thread of a transfer, while it goes on.
struct transfer_news {
  uint64_t id = 0;
  /// How far it is, or why it waits.
  std::string text;
  bool is_trouble = false;
  /// The text stands by itself.
  bool is_stage = false;
};

/// From the thread of a transfer, at its end.
struct transfer_done {
  uint64_t id = 0;
  std::optional<error> failure{};
  /// For the log of the attempt.
  std::vector<std::string> notes{};
  /// After its inputs: the complete spec, and whether the checkpoint is lost.
  std::shared_ptr<proto::TaskSpec> spec{};
  bool lacks_checkpoint = false;
  /// Also after its inputs, if it has files to resume from.
  std::shared_ptr<resume_files> resume{};
  /// After a checkpoint; absent if there was nothing new.
  std::optional<proto::StoredTree> tree{};
  /// Before its inputs, if it has one.
  std::filesystem::path environment{};
  /// Whether *failure* is that of its environment.
  bool lacks_environment = false;
};

/// From the thread that copies the files of a command: see `command_holder`.
struct hold_command {
  uint64_t id = 0;
  bool is_held = false;
};

/// From the thread that has checked whether they fit the store.
struct fit_checked {
  uint64_t id = 0;
  std::optional<error> failure{};
};

/// Why transfers wait or copies are overdue, by the launch ids of their
/// attempts.
using transfer_troubles = guarded<std::map<uint64_t, std::string>>;

/// The EXEC_HOST of a node: follows all its attempts of the kind "exec".
using exec_host_actor = launch_observer::extend<
  caf::reacts_to<start_exec>, caf::reacts_to<stop_command>,
  caf::reacts_to<want_checkpoint>, caf::reacts_to<checkpoint_refused>,
  caf::reacts_to<checkpoint_read>, caf::reacts_to<memory_read>,
  caf::reacts_to<transfer_news>, caf::reacts_to<transfer_done>,
  caf::reacts_to<hold_command>, caf::reacts_to<fit_checked>,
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
  /// Way to the store of files, with the keys and the cache of this node.
  api_actor cluster{};
  file_access files{};
  /// Null in tests.
  std::shared_ptr<work_disk> room{};
  std::shared_ptr<environment_shelf> environments{};
  /// See `exec_attempt::doubtful_exit`.
  bool doubts_exits = false;
  std::shared_ptr<transfer_troubles> troubles
    = std::make_shared<transfer_troubles>();
  std::shared_ptr<disk_watch> disk = std::make_shared<disk_watch>();
};

/// Returns the starter for attempts of the kind "exec".
run_starter exec_starter(exec_host_actor host);

/// The copies of a command's files to resume from.
struct resume_state {
  using time_point = caf::actor_clock::time_point;

  std::shared_ptr<resume_files> files;
  /// When the next copy is due, and when the last one was up to date.
  time_point due_at = time_point::max();
  time_point current_at{};
  /// Why the last copy has failed, if it has.
  std::optional<error> failure{};
  /// When to check whether the command may be stopped.
  time_point check_at = time_point::max();
  /// The task has a checkpoint.
  bool has_copy = false;
  bool is_held = false;
  /// The command was stopped, and what it has left is not saved yet.
  bool is_owed = false;
  /// That is being saved.
  bool is_last = false;
};

/// An attempt of the kind "exec" whose end has not been passed on.
struct exec_attempt {
  exec_attempt(start_exec x, secret_store_ptr secrets)
    : observer(std::move(x.observer)),
      start(std::move(x.start)),
      guard(start.log_file, start.output),
      output(start.log_file, std::move(secrets)),
      stop(start.stop) {}

  /// Returns whether it was told to stop: then exit status 0 is no success.
  bool is_stopped() const {
    return stop != proto::REASON_UNSPECIFIED;
  }

  /// A checkpoint has as much time to end as the command.
  bool gives_up(transfer_kind x) const {
    return x == transfer_kind::checkpoint ? is_killed : is_stopped();
  }

  run_observer observer;
  run_start start;
  output_guard guard;
  output_watch output;
  proto::Reason stop;
  /// See `run_succeeded`.
  bool has_succeeded = false;
  /// It was told to stop at once, so not even its checkpoint counts.
  bool is_killed = false;
  /// When to check the size of its output.
  caf::actor_clock::time_point look_at;
  /// Number of OOM kills on this machine before it started.
  uint64_t oom_kills = 0;
  /// Has no pid until it has started. Its peak is kept up to date.
  proto::CommandStarted process;
  /// Its memory when that was last measured.
  uint64_t used_bytes = 0;
  leak_watch leak;
  proto::Progress progress;
  std::optional<resume_state> resume;
  /// Checkpoints that wait while another is read.
  checkpoint_files named;
  bool is_reading = false;
  /// What a thread is moving for it, and the flag that ends that.
  std::optional<transfer_kind> transfer;
  cancel_flag cancel;
  /// Why that waits; empty if it does not.
  std::string held_up;
  bool lacks_checkpoint = false;
  /// Its command has succeeded, and its outputs are not stored yet.
  bool owes_outputs = false;
  /// An exit that waits a moment for a stop: whoever takes a machine away may
  /// signal the command before the node.
  std::optional<proto::CommandExited> doubtful_exit;
  /// Waits for its last checkpoint and its outputs.
  std::optional<proto::FinishCommand::Item> end;
  /// Number of checkpoints that were not saved, and when one was last noted.
  uint64_t unsaved = 0;
  caf::actor_clock::time_point unsaved_noted_at;
};

/// Adds a note to the output of a command.
void note_in_log(const exec_attempt& x, std::string_view text);

/// The state of the EXEC_HOST.
struct exec_host_state {
  using time_point = caf::actor_clock::time_point;

  // -- constructors, destructors, and assignment operators --------------------

  explicit exec_host_state(exec_host_actor::pointer selfptr) : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_start(start_exec& x);

  void on_event(proto::LaunchEvent& x);

  void on_stop(const stop_command& x);

  void on_want_checkpoint(uint64_t id);

  void on_checkpoint_read(checkpoint_read& x);

  /// Checks how much output there is.
  void on_tick();

  // -- memory (exec_host_memory.cpp) ------------------------------------------

  /// Begins to measure all commands.
  void measure();

  void on_memory_read(const memory_read& x);

  /// Returns whether only measuring keeps *x* within its memory, or may soon
  /// find that it is to be regenerated.
  static bool is_policed(const exec_attempt& x);

  // -- files (exec_host_files.cpp) --------------------------------------------

  using transfer_work = std::function<result<>(
    const file_access&, const attempt_place&, transfer_done&)>;

  /// Launches *x* once it has its inputs, its item and its checkpoint.
  void fetch(exec_attempt& x);

  std::optional<preparation> preparation_of(const exec_attempt& x);

  void store_large_checkpoint(exec_attempt& x,
                              const std::filesystem::path& from);

  void store_outputs_of(exec_attempt& x);

  /// Gives up what an attempt that ends has of the disk.
  void leave_disk(const exec_attempt& x);

  /// Runs *work* in a thread, and repeats it while that may help.
  void begin_transfer(exec_attempt& x, transfer_kind kind, transfer_work work);

  /// Returns how a thread reaches the store.
  file_access access_for(cancel_flag cancel, bool gathers = false);

  attempt_place place_of(const exec_attempt& x) const;

  /// Updates what `status` says about *x*.
  void show_trouble(const exec_attempt& x);

  void on_transfer_news(const transfer_news& x);

  void on_transfer_done(transfer_done& x);

  void on_inputs_done(exec_attempt& x, transfer_done& done);

  void on_checkpoint_done(exec_attempt& x, transfer_done& done);

  // -- files to resume from (exec_host_resume.cpp) ----------------------------

  /// Begins the copy and the check that are due.
  /// @pre *x* has a `resume_state`.
  void tend_copies(exec_attempt& x, time_point now);

  void check_fit(exec_attempt& x);

  void on_fit_checked(const fit_checked& x);

  void on_hold(const hold_command& x);

  /// Records the end of a periodic copy.
  void note_copy(exec_attempt& x, const transfer_done& done);

  /// Decides whether to save what a command has left.
  void owe_last_copy(exec_attempt& x, const proto::CommandExited& how);

  void store_last_copy(exec_attempt& x);

  /// Says why *x* has had no copy for three periods; empty if it has.
  std::string describe_overdue(const exec_attempt& x) const;

  // -- parts of the handlers --------------------------------------------------

  /// Returns an attempt; null if it has ended.
  exec_attempt* find(uint64_t id);

  void launch(exec_attempt& x);

  /// Ends an attempt that has not started. If the disk is to blame, the node
  /// refuses it instead, and takes no more until the disk works again.
  void fail_start(exec_attempt& x, proto::FinishCommand::Item end);

  /// Tries to write in `suspect_folder`, which it clears on success.
  result<> probe_disk();

  void started(exec_attempt& x, const proto::CommandStarted& how);

  void add_news(exec_attempt& x, proto::CommandNews& news);

  void exited(exec_attempt& x, const proto::CommandExited& how);

  /// Returns whether an exit has to wait as `doubtful_exit`.
  bool doubt_exit(exec_attempt& x, const proto::CommandExited& how);

  void end_doubt(exec_attempt& x, bool is_stopped);

  /// Reads the next checkpoint, or else passes on the end and erases *x*.
  void go_on(exec_attempt& x);

  /// Makes sure that `on_tick` is called no later than *at*.
  void look_by(time_point at);

  /// Returns the number of OOM kills on this machine, as read within *age*.
  uint64_t count_oom_kills_within(std::chrono::seconds age);

  void note_unsaved(exec_attempt& x, const std::string& why);

  /// Also tells the EXECUTOR, which then gives up a regeneration.
  void report_unsaved(exec_attempt& x, const std::string& why);

  template <class T>
  void say(const exec_attempt& x, T what) {
    self->send(x.observer, run_event{x.start.key, std::move(what)});
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "exec_host";

  exec_host_actor::pointer self;

  exec_host_options options;

  /// Where the disk has refused to write; empty if it works.
  std::filesystem::path suspect_folder;

  /// By their ids with the launcher.
  std::unordered_map<uint64_t, exec_attempt> attempts;

  /// Made for the first transfer.
  std::optional<file_line> line;

  /// Made for the first environment.
  std::optional<build_line> builds;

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
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::transfer_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::transfer_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::hold_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::fit_checked)
