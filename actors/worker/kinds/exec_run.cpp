// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/exec_run.hpp"

#include "actors/replies.hpp"
#include "actors/worker/kinds/oom_kills.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "runtime/os/files.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/task/attempt_end.hpp"
#include "runtime/utf8.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <csignal>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// Minimum interval between progress messages, and between checkpoints.
constexpr auto progress_interval = 50ms;

/// After this many notes on unsaved checkpoints, the log gets one a minute.
constexpr uint64_t max_unsaved_notes = 10;

/// Hidden, because the command may work in the same folder.
constexpr auto script_file = ".script";

/// The EXECUTOR's control of an EXEC_RUN.
class exec_control : public run_control {
public:
  explicit exec_control(exec_run_actor run) : run_(std::move(run)) {}

  // An EXEC_RUN that outlives the EXECUTOR would wait forever.
  ~exec_control() override {
    caf::anon_send_exit(run_, caf::exit_reason::kill);
  }

  void stop(std::chrono::milliseconds grace) override {
    caf::anon_send(run_, stop_exec{grace});
  }

  void ask_for_checkpoint() override {
    caf::anon_send(run_, want_checkpoint{});
  }

  void checkpoint_saved(const result<>& outcome) override {
    caf::anon_send(
      run_, exec_checkpoint_saved{outcome ? "" : outcome.error().message});
  }

private:
  exec_run_actor run_;
};

void add(proto::StartCommand& to, std::string name, std::string value) {
  auto& x = *to.add_environment();
  x.set_name(std::move(name));
  x.set_value(std::move(value));
}

} // namespace

run_starter exec_starter(caf::actor_system& sys, exec_settings settings) {
  return [&sys, settings](const run_observer& observer, run_start start) {
    auto run = settings.threads
                 ? sys.spawn<caf::detached>(exec_run, settings, observer, start)
                 : sys.spawn(exec_run, settings, observer, start);
    return run_control_ptr{std::make_unique<exec_control>(run)};
  };
}

// -- initialization -----------------------------------------------------------

void exec_run_state::init(exec_settings xs, run_observer to, run_start what) {
  settings = std::move(xs);
  observer = std::move(to);
  start = std::move(what);
  id = next_launch_id();
  oom_kills = count_oom_kills();
  folder = start.spec->exec().folder();
  if (folder.empty())
    folder = start.folder;
  log_file = std::make_unique<task_log>(start.log_file, start.output);
  guard.emplace(start.log_file, start.output);
  if (auto ready = prepare(); !ready) {
    say_ended(failed("cannot_start", ready.error().message));
    return;
  }
  auto sink = [lines = digest](const proto::CommandLine& x) {
    return lines->with(&progress_digest::add, x, wall_clock_ms());
  };
  self->monitor(settings.launcher);
  self->send(
    settings.launcher,
    launch_command{command(), caf::actor_cast<launch_observer>(self), sink});
}

result<> exec_run_state::prepare() {
  // The worker may be removing the folder of an earlier attempt, and then that
  // of the task if it is empty.
  auto done = make_folders(start.folder);
  if (auto& script = start.spec->exec().script(); done && !script.empty())
    done = write_small_file(start.folder / script_file, script);
  if (done && start.checkpoint)
    done = write_small_file(start.folder / "checkpoint", *start.checkpoint);
  return done;
}

proto::StartCommand exec_run_state::command() const {
  auto& exec = start.spec->exec();
  proto::StartCommand x;
  x.set_id(id);
  x.set_steps_back(true);
  if (!exec.script().empty()) {
    for (auto& word : interpreter_of(exec.script()))
      x.add_argv(word);
    x.add_argv((start.folder / script_file).string());
  }
  for (auto& argument : exec.argv())
    x.add_argv(argument);
  for (auto& [key, value] : exec.env())
    add(x, key, value);
  // After those of the spec: a later entry wins.
  add(x, "COPPICE_TASK_ID", to_string(start.key.task));
  add(x, "COPPICE_ATTEMPT", std::to_string(start.key.attempt));
  add(x, "COPPICE_CHECKPOINT",
      start.checkpoint ? (start.folder / "checkpoint").string() : "");
  add(x, "COPPICE_ATTEMPT_FOLDER", start.folder.string());
  add(x, "COPPICE_ADDRESS", settings.client_address);
  x.set_working_folder(folder.string());
  x.set_standard_input(exec.stdin());
  x.set_log_file(start.log_file.string());
  auto& limits = *x.mutable_limits();
  limits.set_address_space_bytes(exec.limits().memory_bytes());
  limits.set_open_files(exec.limits().open_files());
  limits.set_cpu_seconds(exec.limits().cpu_seconds());
  return x;
}

// -- handlers -----------------------------------------------------------------

void exec_run_state::on_event(const proto::LaunchEvent& x) {
  switch (x.event_case()) {
    case proto::LaunchEvent::kStarted:
      say(run_started{wall_clock_ms()});
      on_tick();
      break;
    case proto::LaunchEvent::kNotStarted:
      say_ended(failed("cannot_start", x.not_started().reason()));
      break;
    case proto::LaunchEvent::kLine:
      on_lines();
      break;
    case proto::LaunchEvent::kExited:
      on_exited(x.exited());
      break;
    case proto::LaunchEvent::EVENT_NOT_SET:
      break;
  }
}

void exec_run_state::on_stop(const stop_exec& x) {
  proto::StopCommand stop;
  stop.set_id(id);
  stop.set_grace_ms(static_cast<uint64_t>(x.grace.count()));
  self->send(settings.launcher, stop_command{stop});
}

void exec_run_state::on_want_checkpoint() {
  auto asked = write_small_file(start.folder / "checkpoint-wanted", "");
  if (!asked)
    note("it cannot be asked for a checkpoint: " + asked.error().message);
}

void exec_run_state::on_checkpoint_saved(const exec_checkpoint_saved& x) {
  if (!x.problem.empty())
    note_unsaved(x.problem);
}

void exec_run_state::on_flush() {
  flush_scheduled = false;
  if (auto progress = digest->with(&progress_digest::take_progress))
    say(run_progressed{std::move(*progress)});
  save_checkpoint();
}

void exec_run_state::on_tick() {
  self->delayed_send(self, guard->look(), caf::tick_atom::value);
}

// -- parts of the handlers ----------------------------------------------------

void exec_run_state::on_lines() {
  schedule_flush();
  if (auto why = digest->with(&progress_digest::take_complaint))
    note("a line on the progress descriptor is invalid: " + *why);
  if (!holds_checkpoints)
    save_checkpoint();
}

void exec_run_state::schedule_flush() {
  if (!std::exchange(flush_scheduled, true))
    self->delayed_send(self, progress_interval, caf::flush_atom::value);
}

void exec_run_state::on_exited(const proto::CommandExited& x) {
  guard->look(); // It may have outrun the last check.
  if (x.outlived_by() > 0)
    note("process " + std::to_string(x.outlived_by())
         + " is still running: it belongs to another user, as after sudo, and "
           "this node may not stop it");
  auto given = digest->with(&progress_digest::last_result);
  proto::FinishCommand::Item end;
  if (x.stopped()) {
    end = failed("node_stopping", "the node was stopped");
    end.set_reason(proto::NODE_STOPPED);
  } else if (x.how_case() == proto::CommandExited::kSignal) {
    auto number = std::to_string(x.signal());
    end = failed("signal_" + number, "signal " + number + " ended the command");
    end.set_exit_status(128 + x.signal());
  } else if (x.code() == 0) {
    end = succeeded("");
  } else {
    auto number = std::to_string(x.code());
    end = failed("exit_" + number,
                 "the command ended with exit status " + number);
    end.set_exit_status(x.code());
  }
  end.set_peak_memory_bytes(x.max_resident_bytes());
  // Either the command itself was killed, or a process it waited for.
  auto killed = end.exit_status() == 128 + SIGKILL;
  end.set_out_of_memory(killed && count_oom_kills() > oom_kills);
  end.set_result(std::move(given.text));
  end.set_result_lost(std::move(given.lost));
  say_ended(std::move(end));
}

void exec_run_state::save_checkpoint() {
  auto paths = digest->with(&progress_digest::take_checkpoints);
  holds_checkpoints = !paths.empty();
  if (holds_checkpoints)
    schedule_flush();
  for (auto& path : paths) {
    auto bytes = read_small_file(folder / path, max_checkpoint_bytes);
    if (bytes)
      return say(run_checkpoint{std::move(bytes.value()),
                                digest->with(&progress_digest::progress)});
    note_unsaved(bytes.error().message);
  }
}

void exec_run_state::note_unsaved(const std::string& why) {
  auto now = self->clock().now();
  if (++unsaved > max_unsaved_notes && now - unsaved_noted_at < 1min)
    return;
  unsaved_noted_at = now;
  note("the checkpoint was not saved: " + why
       + (unsaved < max_unsaved_notes ? "" : " (noted once a minute)"));
}

void exec_run_state::note(std::string_view text) {
  log_file->write("coppice: " + clean_utf8(text, 4'096));
}

void exec_run_state::say_ended(proto::FinishCommand::Item end) {
  on_flush();
  say(run_ended{std::move(end)});
  self->quit();
}

// -- exec_run -----------------------------------------------------------------

exec_run_actor::behavior_type
exec_run(observed_pointer<exec_run_actor, exec_run_state> self,
         exec_settings settings, run_observer observer, run_start start) {
  self->set_down_handler([self](const caf::down_msg&) {
    self->state.say_ended(failed("launcher_lost", "the launcher is gone"));
  });
  self->state.init(std::move(settings), std::move(observer), std::move(start));
  return {
    [self](const launch_event& x) { self->state.on_event(x.event); },
    [self](const stop_exec& x) { self->state.on_stop(x); },
    [self](const want_checkpoint&) { self->state.on_want_checkpoint(); },
    [self](const exec_checkpoint_saved& x) {
      self->state.on_checkpoint_saved(x);
    },
    [self](caf::flush_atom) { self->state.on_flush(); },
    [self](caf::tick_atom) { self->state.on_tick(); },
  };
}

} // namespace coppice
