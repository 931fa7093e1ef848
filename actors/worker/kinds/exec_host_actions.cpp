// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that performs the actions of `command_steps`.

#include "actors/worker/folder_record.hpp"
#include "actors/worker/kinds/exec_host.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "actors/worker/stable_path.hpp"
#include "files/changed_inputs.hpp"
#include "files/copies/work_disk.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/own_ports.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/folder_rules.hpp"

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
  for (auto& pattern : x.checkpoint_info.outputs())
    if (std::ranges::count(x.steps.record().missing_outputs(), pattern) == 0)
      info.add_outputs(pattern);
  if (auto& exec = x.start.spec->exec(); resumes(exec)) {
    *info.mutable_resume() = exec.files().resume();
    for (auto& tree : copied_trees(exec.files()))
      info.add_inputs(std::move(tree));
    auto& record = x.steps.record();
    *info.mutable_earlier_inputs() = record.began_with().earlier_inputs();
    *info.mutable_warnings() = record.warnings();
    for (auto& text : x.checkpoint_info.warnings())
      record_warning(text, *info.mutable_warnings());
  }
}

} // namespace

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
  if (x.resume
      && (x.has_strays
          || !move_to_stable_path(x.start.folder, x.start.key.task)))
    x.steps.add_warning(step, "it ran under another path, because processes of "
                              "an earlier attempt could not be ended");
  auto command = x.rights ? prepare_command(x.start, options.commands,
                                            {x.rights.value(), x.token})
                          : x.rights.error();
  x.start.checkpoint.reset();
  if (!command)
    return fail_start(x, failed("cannot_start", command.error().message));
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
    note->set_token(x.token);
    if (x.start.rank)
      *note->mutable_rank() = *x.start.rank;
    note->set_environment(x.start.environment);
    // Save the files only here: the item of a piece is not filled in before its
    // inputs are fetched.
    if (auto& exec = x.start.spec->exec(); has_files(exec))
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
  self->send(options.launcher,
             launch_command{std::move(command.value()),
                            caf::actor_cast<launch_observer>(self)});
}

void exec_host_state::perform(exec_attempt& x, command_actions::report_ready&) {
  auto port = x.start.rank->number() == 0 ? find_free_port() : uint16_t{0};
  if (port)
    say(x, run_ready{options.commands.address.host, port.value()});
  else
    x.steps.on_not_started(step, refused_by_node(port.error().message));
}

void exec_host_state::perform(exec_attempt& x,
                              command_actions::stop_process& what) {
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
  x.named.folder = x.start.folder;
  if (auto* user = x.user())
    x.named.owner = user->ids.uid();
  // Outputs that the command has written once need no further scan.
  auto& unwritten = x.checkpoint_info.written_ms() != 0
                      ? x.checkpoint_info.outputs()
                      : x.start.spec->exec().files().outputs();
  auto read
    = [id = x.start.launch_id, files = std::exchange(x.named, {}),
       at = context_of(x),
       patterns = std::vector<std::string>{unwritten.begin(), unwritten.end()},
       now_ms = step.wall_ms, host = caf::actor_cast<exec_host_actor>(self)] {
        checkpoint_read out{id, read_checkpoint_files(files)};
        out.info.set_written_ms(files.named_ms != 0 ? files.named_ms : now_ms);
        // Record the outputs that are not written yet. The next attempt starts
        // in a new folder, so it will miss all other outputs.
        for (auto& pattern : find_unwritten_outputs(at, patterns))
          out.info.add_outputs(pattern);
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
  if (std::holds_alternative<run_unsaved>(what.event))
    x.leak = {}; // If memory keeps growing, try to regenerate again.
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
  else if (x.start.tells_all_output)
    *end.mutable_output() = x.output.read();
  if (x.written)
    *end.mutable_written() = std::move(*x.written);
  auto has_filled_disk = !x.steps.is_stopped()
                         && end.reason() == proto::ATTEMPT_FAILED
                         && check_disk_space(x, end);
  *options.used_bytes -= x.used_bytes;
  if (attempts.size() == 1)
    *options.used_centicpus = 0;
  if (x.resume) {
    update_transfer_warning(x);
    leave_stable_path(x.start.folder, x.has_strays);
  }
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
  const std::chrono::milliseconds ran{step.wall_ms - x.process.at_ms()};
  auto is_needed
    = !exec.files().outputs().empty() || may_keep_folder(*x.start.spec, ran);
  if (has_files(exec) && (!is_success || !is_needed))
    options.room->spares.take_back(working_folder_of(x.start),
                                   is_success && !x.has_sessions);
}

} // namespace coppice
