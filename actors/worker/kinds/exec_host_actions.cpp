// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that performs the actions of `command_steps`.

#include "actors/worker/kinds/exec_host.hpp"
#include "files/copies/work_disk.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/own_ports.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/small_file.hpp"
#include "worker/folders/stable_path.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <filesystem>
#include <system_error>
#include <utility>
#include <variant>

namespace coppice {

namespace {

std::filesystem::path request_file_of(const exec_attempt& x) {
  return x.start.folder / "checkpoint-wanted";
}

/// Adds the details of a checkpoint that `command_steps` does not know.
void describe_checkpoint(const exec_attempt& x, run_checkpoint& out) {
  out.progress = x.progress;
  auto& info = out.info ? *out.info : out.info.emplace();
  info.set_written_ms(x.checkpoint_info.written_ms());
  info.set_digest(x.checkpoint_info.digest());
  info.set_is_failure_copy(x.checkpoint_info.is_failure_copy());
  info.set_needs_retry(info.is_failure_copy()
                       && resume_period(x.start.spec->exec()).count() == 0);
  if (x.output_at_checkpoint)
    info.set_output_bytes(*x.output_at_checkpoint);
  if (x.checkpoint_info.has_named())
    *info.mutable_named() = x.checkpoint_info.named();
  if (!out.tree || !(x.resume || x.steps.record().saves_folder()))
    return;
  *info.mutable_resume() = x.checkpoint_info.resume();
  *info.mutable_excludes() = x.checkpoint_info.excludes();
  *info.mutable_inputs() = x.checkpoint_info.inputs();
  *info.mutable_earlier_inputs()
    = x.steps.record().began_with().earlier_inputs();
  *info.mutable_removed_links() = x.checkpoint_info.removed_links();
}

/// Returns whether a process of an earlier attempt may write to its path.
bool may_meet_strays(const exec_attempt& x) {
  auto& killed = x.start.strays_killed;
  return x.has_strays
         || (x.start.key.attempt > 1 && killed.valid()
             && killed.wait_for(std::chrono::seconds{0})
                  != std::future_status::ready);
}

} // namespace

void lift_snapshot_budget(const exec_attempt& x) {
  if (x.steps.record().saves_folder())
    std::ignore = write_small_file(x.start.folder / stopping_name, "");
}

result<> publish_snapshot_rules(const exec_attempt& x) {
  auto& exec = x.start.spec->exec();
  // Most commands start without any, and must not pay for the file.
  auto has_rules = !exec.files().excludes().empty() || x.has_changed_excludes;
  return resumes(exec) || (x.steps.record().saves_folder() && has_rules)
           ? write_snapshot_rules(x.start.folder, exec.files())
           : ok();
}

void exec_host_state::perform_actions(exec_attempt& x) {
  // An action may cause an event, which appends further actions.
  for (size_t i = 0; i < step.actions.size(); ++i) {
    auto action = std::move(step.actions[i]);
    std::visit([&](auto& what) { perform(x, what); }, action);
  }
  step.actions.clear();
  if (x.steps.phase() == command_phase::ended)
    attempts.erase(uint64_t{x.start.launch_id});
}

// -- the process --------------------------------------------------------------

void exec_host_state::perform(exec_attempt& x, command_actions::launch&) {
  use_new_excludes(x);
  if (x.start.spec->exec().folder().empty()
      && (may_meet_strays(x)
          || !move_to_stable_path(x.start.folder, whole_task_of(x.start)))
      && (x.resume || !x.start.checkpoints.empty()))
    note_in_log(x, "warning: it runs under another path, because processes of "
                   "an earlier attempt could not be ended");
  auto command = x.rights ? prepare_command(x.start, options.commands,
                                            {x.rights.value(), x.token,
                                             x.steps.record().saves_folder()})
                          : x.rights.error();
  x.placed_bytes += x.start.checkpoint ? x.start.checkpoint->size() : 0;
  x.start.checkpoint.reset();
  if (!command)
    return fail_start(x, failed("cannot_start", command.error().message));
  if (auto done = publish_snapshot_rules(x); !done)
    return fail_start(x, failed("cannot_start", done.error().message));
  for (std::string variable : device_variables)
    if (x.start.devices && x.start.spec->exec().env().count(variable) > 0)
      note_in_log(x, variable
                       + " is ignored on a node that allocates its GPUs to "
                         "tasks; request GPUs with --gpus");
  // Slurm jobs and Python's pools ask for up to a minute by default.
  if (auto asked = to_milliseconds(x.start.spec->timeouts().stop());
      asked > options.commands.stop_budget
      && (x.resume || asked > std::chrono::minutes{1}))
    note_in_log(x,
                "warning: if this node is stopped, the command has less than "
                "its --stop-timeout of "
                  + format_duration(asked)
                  + "; raise keeper.stop_timeout, or drain the node first");
  x.oom_kills = count_oom_kills_within(std::chrono::seconds{1});
  x.free_bytes_at_start = free_bytes_in(x.start.folder);
  begin_watching_space(x);
  command.value().set_id(x.start.launch_id);
  if (auto note = std::exchange(x.start.note, std::nullopt)) {
    note->set_oom_kills(x.oom_kills);
    note->set_placed_bytes(x.placed_bytes);
    note->set_token(x.token);
    if (x.start.rank)
      *note->mutable_rank() = *x.start.rank;
    note->set_environment(x.start.environment);
    // Save the files only here: the item of a piece is not filled in before its
    // inputs are fetched.
    if (auto& exec = x.start.spec->exec(); exec.has_files())
      *note->mutable_spec()->mutable_exec()->mutable_files() = exec.files();
    note->mutable_spec()->mutable_exec()->set_folder(
      x.start.spec->exec().folder());
    auto& origin = x.steps.origin();
    if (origin.lacks_checkpoint)
      note->set_resumed_bytes(-1);
    *note->mutable_record() = origin.record;
    if (origin.taken_over)
      *note->mutable_taken_over() = *origin.taken_over;
    command.value().set_note(note->SerializeAsString());
  }
  // The steps above wait for the disk. An attempt that was given up meanwhile
  // may have lost its folder, and another node may run the task already.
  if (*x.is_stop_sent)
    return x.steps.on_launch_withheld();
  self->send(options.launcher,
             launch_command{std::move(command.value()),
                            caf::actor_cast<launch_observer>(self)});
}

void exec_host_state::perform(exec_attempt& x, command_actions::report_ready&) {
  auto port = x.start.rank->number() == 0 ? find_free_port() : uint16_t{0};
  if (port)
    say(x, run_ready{options.commands.address.host, port.value(),
                     to_valid_utf8(own_host_name())});
  else
    x.steps.on_not_started(step, refused_by_node(port.error().message));
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::stop_process& what) {
  if (what.grace.count() > 0 && !x.steps.has_end())
    lift_snapshot_budget(x);
  stop_command order;
  order.stop.set_id(x.start.launch_id);
  order.stop.set_grace_ms(static_cast<uint64_t>(what.grace.count()));
  order.stop.set_reason(what.why);
  self->send(options.launcher, std::move(order));
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::write_request&) {
  auto written = write_small_file(request_file_of(x), "");
  if (!written)
    note_in_log(x, "cannot request a checkpoint from the command: "
                     + written.error().message);
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::remove_request&) {
  std::error_code failure;
  std::filesystem::remove(request_file_of(x), failure);
  if (failure)
    note_in_log(x, "checkpoint-wanted cannot be removed: " + failure.message());
}

void exec_host_state::perform(exec_attempt& x, command_actions::write_record&) {
  auto record = x.steps.record();
  record.set_working_folder(working_folder_of(x.start));
  write_record(x.start.folder, std::move(record));
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::remove_record&) {
  remove_record(x.start.folder);
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::write_note& what) {
  note_in_log(x, what.text);
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::set_timer& what) {
  schedule_tick_by(x.look_at = what.at);
}

// -- jobs ---------------------------------------------------------------------

void exec_host_state::perform(exec_attempt& x,
                              command_actions::begin_job& what) {
  if (what.job == command_job::read_checkpoint)
    read_checkpoint(x);
  else
    begin_transfer(x, what);
}

void exec_host_state::perform(exec_attempt& x, command_actions::cancel_job&) {
  if (x.cancel)
    *x.cancel = true;
}

void exec_host_state::read_checkpoint(exec_attempt& x) {
  x.named.at = context_of(x);
  if (x.steps.record().saves_folder())
    x.named.rules = x.start.spec->exec().files();
  auto read
    = [id = x.start.launch_id, files = std::exchange(x.named, {}),
       now_ms = step.wall_ms, host = caf::actor_cast<exec_host_actor>(self)] {
        checkpoint_read out{id, read_checkpoint_files(files)};
        out.info.set_written_ms(files.named_ms != 0 ? files.named_ms : now_ms);
        caf::anon_send(host, std::move(out));
      };
  // A file on a dead network mount must not hold up the other commands.
  if (!options.threads || !run_in_own_thread(read))
    read();
}

// -- events for the EXECUTOR --------------------------------------------------

void exec_host_state::perform(exec_attempt& x, command_actions::emit& what) {
  if (auto* saved = std::get_if<run_checkpoint>(&what.event))
    describe_checkpoint(x, *saved);
  if (auto* ended = std::get_if<run_ended>(&what.event))
    clean_up(x, ended->end);
  auto has_succeeded = std::holds_alternative<run_succeeded>(what.event);
  say(x, std::move(what.event));
  if (has_succeeded && options.room && x.is_all_gone
      && has_files(x.start.spec->exec()))
    options.room->spares.expect(working_folder_of(x.start));
}

void exec_host_state::clean_up(exec_attempt& x,
                               proto::FinishCommand::Item& end) {
  auto is_success = !x.steps.is_stopped() && end.outcome() == proto::SUCCEEDED;
  if (!is_success)
    say(x, run_wrote{x.output.read()});
  else
    *end.mutable_output() = x.output.read();
  auto has_filled_disk = !x.steps.is_stopped()
                         && end.reason() == proto::ATTEMPT_FAILED
                         && check_disk_space(x, end);
  *options.used_bytes -= x.used_bytes;
  if (attempts.size() == 1)
    *options.used_centicpus = 0;
  if (x.resume)
    update_transfer_warning(x);
  leave_stable_path(x.start.folder, x.has_strays);
  if (has_filled_disk && is_disk_shared(x.start.folder))
    discard_files(x, end);
  if (!options.room)
    return;
  options.room->release(x.start.folder);
  if (auto id = x.start.key.task; x.steps.has_unsaved_work())
    options.room->recent()->add(unsaved_work_id(id), unsaved_work_bytes);
  else if (x.start.previous > 0)
    options.room->recent()->remove(unsaved_work_id(id));
  // The folder of a success is needed until its end is durable, because the
  // next incarnation would store the outputs again. EXECUTOR_FILES decides
  // whether a folder is kept.
  auto& exec = x.start.spec->exec();
  if (has_files(exec) && (!is_success || !x.steps.has_left_files()))
    options.room->spares.take_back(working_folder_of(x.start),
                                   is_success && !x.has_sessions);
}

} // namespace coppice
