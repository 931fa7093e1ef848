// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/files/file_line.hpp"
#include "actors/observed.hpp"
#include "actors/worker/attach/attach_host.hpp"
#include "actors/worker/command_inspection.hpp"
#include "actors/worker/environments/preparation.hpp"
#include "actors/worker/kinds/checkpoint_file.hpp"
#include "actors/worker/kinds/exec_command.hpp"
#include "actors/worker/kinds/first_files.hpp"
#include "actors/worker/launcher_link.hpp"
#include "actors/worker/output_watch.hpp"
#include "actors/worker/task_run.hpp"
#include "actors/worker/task_run_log.hpp"
#include "files/attempt_files.hpp"
#include "files/restart_poll.hpp"
#include "files/resume_files.hpp"
#include "files/transfer_retries.hpp"
#include "runtime/guarded.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/os/memory_meter.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/leak_watch.hpp"
#include "runtime/task/usage_track.hpp"
#include "runtime/text/task_token.hpp"
#include "runtime/worker/command_steps.hpp"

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
  /// False withdraws the request.
  bool is_wanted = true;
  /// See `request_checkpoint`.
  std::chrono::steady_clock::time_point may_wait_until{};
};

/// A new attempt has taken over a command.
struct renumber_command {
  uint64_t id = 0;
  uint32_t attempt = 0;
};

/// From the thread that has polled the restart files.
struct files_polled {
  uint64_t id = 0;
  std::vector<std::string> busy;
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
  proto::CheckpointInfo info{};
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

  /// The store or the disk is full.
  bool lacks_room = false;
};

/// From the thread of a transfer, at its end.
struct transfer_done {
  uint64_t id = 0;
  std::optional<error> failure{};
  /// For the log of the attempt.
  std::vector<std::string> notes{};
  /// After its inputs.
  first_files placed{};
  /// After a checkpoint; absent if there was nothing new.
  std::optional<proto::StoredTree> tree{};
  /// After a copy of its restart files.
  std::optional<proto::CheckpointInfo> info{};
  bool omits_outputs = false;

  /// If an output is missing: other files that the command has written.
  std::vector<std::string> unnamed_files{};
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
  caf::reacts_to<files_polled>, caf::reacts_to<renumber_command>,
  caf::replies_to<inspect_command>::with<proto::Reply>,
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
  /// Gets the hundredths of processors that they keep busy.
  std::shared_ptr<std::atomic<uint64_t>> used_centicpus
    = std::make_shared<std::atomic<uint64_t>>();

  /// Invalid in tests.
  attach_host_actor sessions{};

  /// Where nvidia-smi writes its report; empty in tests.
  std::filesystem::path gpu_report_file{};

  /// Way to the store of files, with the keys and the cache of this node.
  api_actor cluster{};
  file_access files{};
  /// Null in tests.
  std::shared_ptr<work_disk> room{};
  std::shared_ptr<environment_shelf> environments{};
  /// See `command_phase::exit_held`.
  bool holds_exits = false;
  std::shared_ptr<transfer_troubles> troubles
    = std::make_shared<transfer_troubles>();
  std::shared_ptr<disk_watch> disk = std::make_shared<disk_watch>();
};

/// Returns the starter for attempts of the kind "exec".
run_starter exec_starter(exec_host_actor host);

/// An attempt of the kind "exec" whose end has not been passed on.
struct exec_attempt {
  exec_attempt(start_exec x, const exec_host_options& options)
    : observer(std::move(x.observer)),
      start(std::move(x.start)),
      steps(start, options.holds_exits),
      guard(start.log_file, start.output),
      output(start.log_file, options.commands.rights.secrets),
      rights(rights_for(options.commands.rights, start.spec->run_as(),
                        std::string{effective_product(*start.spec)})),
      token(start.is_adopted && start.note ? start.note->token()
            : start.has_store ? make_task_token(to_string(start.key.task))
                              : "") {}

  /// Returns the user of its command, if that is not the node's.
  const system_user* user() const {
    return rights && rights.value().user ? &*rights.value().user : nullptr;
  }

  run_observer observer;
  run_start start;
  command_steps steps;
  output_guard guard;
  output_watch output;

  /// Nothing is prepared or started after an error.
  result<command_rights> rights;

  /// Empty for what a node starts by itself.
  std::string token;
  /// When to check the size of its output.
  caf::actor_clock::time_point look_at;
  /// Number of OOM kills on this machine before it started.
  uint64_t oom_kills = 0;
  /// Free space on its disk before it started; 0 if it was adopted.
  uint64_t free_bytes_at_start = 0;

  /// Has no pid until it has started. Its peak is kept up to date.
  proto::CommandStarted process;
  /// None of its processes is left that could still use its files.
  bool is_all_gone = false;
  /// It is paused while its restart files are copied.
  bool is_paused = false;
  /// Its memory when that was last measured.
  uint64_t used_bytes = 0;
  leak_watch leak;

  usage_track usage;

  /// When that was last written to its folder, Unix time in milliseconds.
  int64_t usage_saved_ms = 0;

  /// A client has opened a session with it.
  bool has_sessions = false;
  proto::Progress progress;
  /// Only with `--resume`, once the inputs are there.
  std::shared_ptr<resume_files> resume;
  /// Made for the first poll.
  std::shared_ptr<restart_poll> poll;

  /// See `attempt_place`.
  std::shared_ptr<std::atomic<uint32_t>> number
    = std::make_shared<std::atomic<uint32_t>>(start.key.attempt);

  /// About the checkpoint that a job has last read or copied.
  proto::CheckpointInfo checkpoint_info;

  /// For the next job `read_checkpoint`.
  checkpoint_files named;
  /// For the next job `store_checkpoint`.
  std::filesystem::path large_checkpoint;
  /// Ends the current transfer.
  cancel_flag cancel;
  /// Why that waits; empty if it does not.
  std::string held_up;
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

  void on_event(exec_attempt& x, proto::LaunchEvent& event);

  void on_stop(const stop_command& x);

  void on_checkpoint_read(exec_attempt& x, checkpoint_read& read);

  /// Checks how much output there is.
  void on_tick();

  // -- steps and their actions (exec_host_actions.cpp) ------------------------

  /// Calls *f* with an attempt, unless that has ended, and performs the actions
  /// that *f* adds to `step`.
  template <class F>
  void handle(uint64_t id, F f) {
    if (auto* x = find(id)) {
      step.now = self->clock().now();
      step.wall_ms = wall_clock_ms();
      f(*x);
      perform_actions(*x);
    }
  }

  /// Erases *x* if it has ended.
  void perform_actions(exec_attempt& x);

  void perform(exec_attempt& x, command_actions::launch& what);

  void perform(exec_attempt& x, command_actions::stop_process& what);

  void perform(exec_attempt& x, command_actions::begin_job& what);

  void perform(exec_attempt& x, command_actions::cancel_job& what);

  void perform(exec_attempt& x, command_actions::check_fit& what);

  void perform(exec_attempt& x, command_actions::poll_files& what);

  void perform(exec_attempt& x, command_actions::write_record& what);

  void perform(exec_attempt& x, command_actions::remove_record& what);

  void perform(exec_attempt& x, command_actions::write_request& what);

  void perform(exec_attempt& x, command_actions::remove_request& what);

  void perform(exec_attempt& x, command_actions::write_note& what);

  void perform(exec_attempt& x, command_actions::set_timer& what);

  void perform(exec_attempt& x, command_actions::emit& what);

  void read_checkpoint(exec_attempt& x);

  /// Adds the output to the end of an attempt, and frees what the attempt
  /// holds.
  void clean_up(exec_attempt& x, proto::FinishCommand::Item& end);

  // -- memory (exec_host_memory.cpp) ------------------------------------------

  /// Begins to measure all commands.
  void measure();

  void on_memory_read(const memory_read& x);

  /// Returns whether only measuring keeps *x* within its memory, or may soon
  /// find that it is to be regenerated.
  static bool is_policed(const exec_attempt& x);

  // -- usage and sessions (exec_host_usage.cpp) -------------------------------

  caf::result<proto::Reply> on_inspect(inspect_command& x);

  /// Begins to record what a command uses, or continues after an adoption.
  void begin_usage(exec_attempt& x);

  /// @param cpu_ms By launch id.
  void record_usage(const std::map<uint64_t, uint64_t>& cpu_ms);

  /// Starts nvidia-smi, if that is due.
  void ask_for_gpu_report();

  void on_gpu_event(const proto::LaunchEvent& x);

  // -- files (exec_host_files.cpp) --------------------------------------------

  using transfer_work = std::function<result<>(
    const file_access&, const attempt_place&, transfer_done&)>;

  /// Returns the work of a job that moves files.
  transfer_work work_of(exec_attempt& x, command_job job);

  std::optional<preparation> preparation_of(const exec_attempt& x);

  /// Runs a job in a thread, and repeats it while that may help.
  void begin_transfer(exec_attempt& x, const command_actions::begin_job& what);

  /// Returns how a thread reaches the store.
  file_access access_for(cancel_flag cancel, bool gathers = false);

  attempt_place place_of(const exec_attempt& x) const;

  /// Updates what `status` says about *x*.
  void show_trouble(const exec_attempt& x);

  void on_transfer_news(exec_attempt& x, const transfer_news& news);

  void on_transfer_done(exec_attempt& x, transfer_done& done);

  void on_inputs_done(exec_attempt& x, transfer_done& done);

  // -- files to resume from (exec_host_resume.cpp) ----------------------------

  /// Returns the work of the job `copy_running` or `copy_stopped`.
  transfer_work copy_work(const exec_attempt& x, command_job job);

  void on_hold(exec_attempt& x, bool is_held);

  // -- parts of the handlers --------------------------------------------------

  /// Returns an attempt; null if it has ended.
  exec_attempt* find(uint64_t id);

  /// Ends an attempt that has not started. If the disk is to blame, the node
  /// refuses it instead, and takes no more until the disk works again.
  void fail_start(exec_attempt& x, proto::FinishCommand::Item end);

  /// Marks the end of a command that has failed while others had filled its
  /// disk. The node then takes no more until the disk has space again.
  void check_disk_space(const exec_attempt& x, proto::FinishCommand::Item& end);

  /// Tries to write in `suspect_folder`, which it clears on success.
  result<> probe_disk();

  void started(exec_attempt& x, const proto::CommandStarted& how);

  void add_news(exec_attempt& x, proto::CommandNews& news);

  void exited(exec_attempt& x, const proto::CommandExited& how);

  /// Makes sure that `on_tick` is called no later than *at*.
  void look_by(time_point at);

  /// Returns the number of OOM kills on this machine, as read within *age*.
  uint64_t count_oom_kills_within(std::chrono::seconds age);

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

  command_step step;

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

  /// The last output of nvidia-smi.
  std::string gpu_report;

  /// Its launch id while it runs, and when to start it again.
  uint64_t gpu_launch_id = 0;
  time_point gpu_report_at;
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
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::files_polled)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::renumber_command)
