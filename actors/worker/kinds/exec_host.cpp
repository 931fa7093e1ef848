// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/exec_host.hpp"

#include "actors/worker/kinds/oom_kills.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "files/copies/work_disk.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/progress/progress_digest.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <csignal>
#include <memory>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// Minimum interval between rounds of checks on the output.
constexpr auto host_look_interval = 50ms;

/// Maximum interval between checks on the output of one command.
constexpr auto longest_look_interval = 500ms;

/// After this many notes on unsaved checkpoints, the log gets one a minute.
constexpr uint64_t max_unsaved_notes = 10;

/// The EXECUTOR's control of a command.
class exec_control : public run_control {
public:
  exec_control(exec_host_actor host, uint64_t id)
    : host_(std::move(host)),
      id_(id) {}

  void stop(std::chrono::milliseconds grace, proto::Reason why) override {
    stop_command x;
    x.stop.set_id(id_);
    x.stop.set_grace_ms(static_cast<uint64_t>(grace.count()));
    x.stop.set_reason(why);
    // By way of the host, so that it cannot overtake the start.
    caf::anon_send(host_, std::move(x));
  }

  void ask_for_checkpoint() override {
    caf::anon_send(host_, want_checkpoint{id_});
  }

  void checkpoint_saved(const result<>& outcome) override {
    if (!outcome)
      caf::anon_send(host_, checkpoint_refused{id_, outcome.error().message});
  }

private:
  exec_host_actor host_;
  uint64_t id_;
};

/// Masks what a command has said. A masked result would be a wrong one.
void keep_secret(const secret_store& secrets, proto::LaunchEvent& x) {
  auto result = x.exited().result();
  secrets.mask(x);
  if (x.exited().result() == result)
    return;
  x.mutable_exited()->clear_result();
  x.mutable_exited()->set_result_lost("it contains a secret");
}

} // namespace

void note_in_log(const exec_attempt& x, std::string_view text) {
  task_log{x.start.log_file, x.start.output}.write("coppice: "
                                                   + clean_utf8(text, 4'096));
}

run_starter exec_starter(exec_host_actor host) {
  return [host](const run_observer& observer, run_start start) {
    if (start.launch_id == 0)
      start.launch_id = next_launch_id();
    run_control_ptr out = std::make_unique<exec_control>(host, start.launch_id);
    caf::anon_send(host, start_exec{observer, std::move(start)});
    return out;
  };
}

// -- handlers -----------------------------------------------------------------

void exec_host_state::on_start(start_exec& what) {
  auto id = what.start.launch_id;
  auto& x
    = attempts.try_emplace(id, std::move(what), options.commands.rights.secrets)
        .first->second;
  x.look_at = self->clock().now() + host_look_interval;
  look_by(x.look_at);
  if (!x.start.is_adopted)
    return fetch(x);
  x.oom_kills = x.start.note->oom_kills();
  if (auto& exec = x.start.spec->exec(); resumes(exec))
    x.resume = {std::make_shared<resume_files>(place_of(x), exec.files())};
  self->send(options.launcher,
             adopt_command{id, caf::actor_cast<launch_observer>(self)});
}

void exec_host_state::on_event(proto::LaunchEvent& event) {
  auto* x = find(launch_id_of(event));
  if (!x)
    return;
  if (auto& secrets = options.commands.rights.secrets)
    keep_secret(*secrets, event);
  if (event.has_started())
    started(*x, event.started());
  else if (event.has_not_started())
    fail_start(*x, end_of_command(event.not_started()));
  else if (event.has_news())
    add_news(*x, *event.mutable_news());
  else if (event.has_exited() && !doubt_exit(*x, event.exited()))
    exited(*x, event.exited());
  go_on(*x);
}

void exec_host_state::on_stop(const stop_command& what) {
  if (auto* x = find(what.stop.id())) {
    if (x->has_succeeded && is_move(what.stop.reason())
        && what.stop.grace_ms() > 0)
      return; // It has crossed `run_succeeded`.
    x->stop = what.stop.reason();
    x->is_killed = x->is_killed || what.stop.grace_ms() == 0;
    if (x->transfer && x->gives_up(*x->transfer))
      *x->cancel = true;
  }
  self->send(options.launcher, what);
}

void exec_host_state::on_want_checkpoint(uint64_t id) {
  auto* x = find(id);
  if (!x)
    return;
  if (x->doubtful_exit)
    return end_doubt(*x, true);
  if (resumes(x->start.spec->exec()))
    return x->resume ? check_fit(*x) : say(*x, run_may_stop{});
  auto asked = write_small_file(x->start.folder / "checkpoint-wanted", "");
  if (!asked)
    note_in_log(*x, "it cannot be asked for a checkpoint: "
                      + asked.error().message);
}

void exec_host_state::on_checkpoint_read(checkpoint_read& read) {
  auto* x = find(read.id);
  if (!x)
    return;
  for (auto& why : read.content.problems)
    report_unsaved(*x, why);
  if (read.content.bytes)
    say(*x, run_checkpoint{std::move(*read.content.bytes), x->progress});
  x->is_reading = false;
  if (!read.content.large.empty())
    store_large_checkpoint(*x, read.content.large);
  go_on(*x);
}

void exec_host_state::on_tick() {
  auto now = self->clock().now();
  if (now < next_tick)
    return; // An earlier tick has taken its place.
  next_tick = time_point::max();
  // A node that stops may ask for a checkpoint before it hears of the exit.
  auto was_asked = [](const exec_attempt& x) {
    std::error_code ignored;
    return exists(x.start.folder / "checkpoint-wanted", ignored);
  };
  for (auto i = attempts.begin(); i != attempts.end();)
    if (auto& x = (i++)->second; x.doubtful_exit && x.look_at <= now)
      end_doubt(x, x.is_stopped() || was_asked(x));
  auto first = time_point::max();
  for (auto& [id, x] : attempts) {
    if (x.look_at <= now) {
      x.look_at = now + std::min(x.guard.look(), longest_look_interval);
      if (auto news = x.output.news(now))
        say(x, run_wrote{std::move(*news)});
      if (x.resume)
        tend_copies(x, now);
    }
    first = std::min(first, x.look_at);
  }
  if (now >= measure_at)
    measure();
  if (!suspect_folder.empty() && !probe_disk())
    first = std::min<time_point>(first, now + 1s);
  if (!attempts.empty())
    first = std::min(first, measure_at);
  look_by(std::max(first, now + host_look_interval));
}

// -- parts of the handlers ----------------------------------------------------

exec_attempt* exec_host_state::find(uint64_t id) {
  auto i = attempts.find(id);
  return i == attempts.end() ? nullptr : &i->second;
}

void exec_host_state::launch(exec_attempt& x) {
  auto command = prepare_command(x.start, options.commands);
  x.start.checkpoint.reset();
  if (!command) {
    fail_start(x, failed("cannot_start", command.error().message));
    return go_on(x);
  }
  for (std::string variable : device_variables)
    if (x.start.devices && x.start.spec->exec().env().count(variable) > 0)
      note_in_log(x, variable
                       + " is ignored on a node that hands out its GPUs; "
                         "ask for them with --gpus");
  if (auto asked = to_milliseconds(x.start.spec->timeouts().stop());
      asked > options.commands.stop_budget)
    note_in_log(x,
                "warning: if this node is stopped, the command has less than "
                "its --stop-timeout of "
                  + format_duration(asked)
                  + "; raise keeper.stop_timeout, or drain the node first");
  x.oom_kills = count_oom_kills_within(1s);
  command.value().set_id(x.start.launch_id);
  if (auto note = std::exchange(x.start.note, std::nullopt)) {
    note->set_oom_kills(x.oom_kills);
    // Only now has a piece its item.
    if (auto& exec = x.start.spec->exec(); has_files(exec))
      *note->mutable_spec()->mutable_exec()->mutable_files() = exec.files();
    note->mutable_spec()->mutable_exec()->set_folder(
      x.start.spec->exec().folder());
    if (x.lacks_checkpoint)
      note->set_resumed_bytes(-1);
    command.value().set_note(note->SerializeAsString());
  }
  self->send(options.launcher,
             launch_command{std::move(command.value()),
                            caf::actor_cast<launch_observer>(self)});
}

void exec_host_state::started(exec_attempt& x,
                              const proto::CommandStarted& how) {
  x.process = how;
  say(x, run_started{how.at_ms(), x.lacks_checkpoint});
  if (how.peak_bytes() > 0)
    say(x, run_used{how.peak_bytes()});
  if (auto period = resume_period(x.start.spec->exec()); period.count() > 0) {
    x.resume->current_at = self->clock().now();
    // One that is adopted may have had no copy for long.
    x.resume->due_at
      = x.resume->current_at + (x.start.is_adopted ? 0ms : period);
  }
  if (!is_policed(x))
    return;
  measure_at = std::min(measure_at, measured_at + policing_pause);
  look_by(std::max(measure_at, self->clock().now() + host_look_interval));
}

void exec_host_state::add_news(exec_attempt& x, proto::CommandNews& news) {
  if (!news.complaint().empty())
    note_in_log(x, "a line on the progress descriptor is invalid: "
                     + news.complaint());
  if (news.has_progress()) {
    x.progress = news.progress();
    say(x, run_progressed{std::move(*news.mutable_progress())});
  }
  if (news.checkpoints().empty())
    return;
  if (x.resume)
    return note_unsaved(x, resumes_instead);
  x.named.named_ms = news.named_ms();
  auto& paths = x.named.paths;
  auto at = paths.begin();
  for (auto& path : news.checkpoints())
    at = paths.insert(at, working_folder_of(x.start) / path) + 1;
  paths.resize(std::min(paths.size(), progress_digest::max_checkpoints));
}

bool exec_host_state::doubt_exit(exec_attempt& x,
                                 const proto::CommandExited& how) {
  if (!options.doubts_exits || x.is_stopped() || how.stopped()
      || !(x.resume || how.signal() == SIGTERM || how.code() == 128 + SIGTERM))
    return false;
  x.doubtful_exit = how;
  look_by(x.look_at = self->clock().now() + longest_look_interval);
  return true;
}

void exec_host_state::end_doubt(exec_attempt& x, bool is_stopped) {
  auto how = *std::exchange(x.doubtful_exit, std::nullopt);
  how.set_stopped(is_stopped);
  exited(x, how);
  go_on(x);
}

void exec_host_state::exited(exec_attempt& x, const proto::CommandExited& how) {
  x.guard.look(); // It may have outrun the last check.
  for (auto& text : describe_leftovers(how))
    note_in_log(x, text);
  auto end = end_of_command(how, x.start.spec->exec());
  // Either the command itself was killed, or a process it waited for.
  auto killed = end.exit_status() == 128 + SIGKILL;
  if (killed && count_oom_kills_within(0s) > x.oom_kills)
    end.set_out_of_memory(true);
  if (!end.warning().empty())
    note_in_log(x, "warning: " + end.warning());
  auto is_success = end.outcome() == proto::SUCCEEDED;
  if (is_success && how.is_unstopped() && !x.is_killed
      && (!x.is_stopped() || is_move(x.stop))) {
    x.stop = proto::REASON_UNSPECIFIED;
    x.has_succeeded = true;
    say(x, run_succeeded{});
    if (options.room && how.is_all_gone() && has_files(x.start.spec->exec()))
      options.room->spares.expect(working_folder_of(x.start));
  }
  is_success = is_success && !x.is_stopped();
  x.owes_outputs
    = is_success && x.start.spec->exec().files().outputs_size() > 0;
  if (x.resume)
    owe_last_copy(x, how);
  // No attempt will need its checkpoint.
  if (x.transfer && is_success && (!x.owes_outputs || x.resume))
    *x.cancel = true;
  if (x.transfer)
    say(x, run_transfers{"storing its checkpoint", true});
  x.end = std::move(end);
}

void exec_host_state::go_on(exec_attempt& x) {
  auto id = x.start.launch_id;
  if (x.is_reading || x.transfer)
    return;
  if (!x.named.paths.empty()) {
    x.is_reading = true;
    x.named.folder = x.start.folder;
    if (auto& user = options.commands.rights.user)
      x.named.owner = user->ids.uid();
    auto read = [id, files = std::exchange(x.named, {}),
                 host = caf::actor_cast<exec_host_actor>(self)] {
      caf::anon_send(host, checkpoint_read{id, read_checkpoint_files(files)});
    };
    // A file on a dead network mount must not hold up the other commands.
    if (!options.threads || !run_in_own_thread(read))
      read();
  } else if (x.resume && x.resume->is_owed) {
    store_last_copy(x);
  } else if (x.owes_outputs) {
    store_outputs_of(x);
  } else if (x.end) {
    if (x.is_stopped() || x.end->outcome() != proto::SUCCEEDED)
      say(x, run_wrote{x.output.read()});
    else if (x.start.tells_all_output)
      *x.end->mutable_output() = x.output.read();
    leave_disk(x);
    say(x, run_ended{std::move(*x.end)});
    *options.used_bytes -= x.used_bytes;
    if (x.resume)
      show_trouble(x);
    attempts.erase(id);
  }
}

void exec_host_state::look_by(time_point at) {
  if (at >= next_tick)
    return;
  next_tick = at;
  self->delayed_send(
    self, std::max(at - self->clock().now(), time_point::duration{0}) + 1ms,
    caf::tick_atom::value);
}

uint64_t exec_host_state::count_oom_kills_within(std::chrono::seconds age) {
  auto now = self->clock().now();
  if (!oom_kills_read_at || now >= *oom_kills_read_at + age) {
    oom_kills = count_oom_kills();
    oom_kills_read_at = now;
  }
  return oom_kills;
}

void exec_host_state::note_unsaved(exec_attempt& x, const std::string& why) {
  auto now = self->clock().now();
  if (++x.unsaved > max_unsaved_notes && now - x.unsaved_noted_at < 1min)
    return;
  x.unsaved_noted_at = now;
  note_in_log(
    x, "the checkpoint was not saved: " + why
         + (x.unsaved < max_unsaved_notes ? "" : " (noted once a minute)"));
}

void exec_host_state::report_unsaved(exec_attempt& x, const std::string& why) {
  note_unsaved(x, why);
  say(x, run_unsaved{why});
  x.leak = {}; // If it grows on, that is worth another try.
}

// -- exec_host ----------------------------------------------------------------

exec_host_actor::behavior_type
exec_host(observed_pointer<exec_host_actor, exec_host_state> self,
          exec_host_options options) {
  self->state.options = std::move(options);
  self->tell = [self] {
    return std::to_string(self->state.attempts.size()) + " commands";
  };
  return {
    [self](launch_event& x) { self->state.on_event(x.event); },
    [self](start_exec& x) { self->state.on_start(x); },
    [self](const stop_command& x) { self->state.on_stop(x); },
    [self](const transfer_news& x) { self->state.on_transfer_news(x); },
    [self](transfer_done& x) { self->state.on_transfer_done(x); },
    [self](const hold_command& x) { self->state.on_hold(x); },
    [self](const fit_checked& x) { self->state.on_fit_checked(x); },
    [self](const want_checkpoint& x) { self->state.on_want_checkpoint(x.id); },
    [self](const checkpoint_refused& x) {
      if (auto* attempt = self->state.find(x.id))
        self->state.note_unsaved(*attempt, x.why);
    },
    [self](checkpoint_read& x) { self->state.on_checkpoint_read(x); },
    [self](const memory_read& x) { self->state.on_memory_read(x); },
    [self](caf::tick_atom) { self->state.on_tick(); },
  };
}

} // namespace coppice
