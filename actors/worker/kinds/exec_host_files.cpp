// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that moves the files of commands.

#include "actors/worker/kinds/exec_host.hpp"
#include "files/changed_inputs.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/environments/environment_shelf.hpp"
#include "files/folder_reader.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/transfer_meter.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/small_file.hpp"

#include <algorithm>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

using transfer_clock = std::chrono::steady_clock;

/// Number of files that the error about a missing output lists.
constexpr size_t max_listed_files = 10;

transfer_kind transfer_kind_of(command_job x) {
  return x == command_job::fetch_inputs    ? transfer_kind::inputs
         : x == command_job::store_outputs ? transfer_kind::outputs
                                           : transfer_kind::checkpoint;
}

bool stores_undeclared(const exec_attempt& x) {
  return x.steps.job() == command_job::store_outputs
         && x.steps.record().undeclared() != proto::FolderRecord::KEPT;
}

transfer_retries retries_for(const exec_attempt& x, command_job job) {
  // Like a last checkpoint, undeclared outputs do not wait for ever.
  transfer_retries out{stores_undeclared(x) ? transfer_kind::checkpoint
                                            : transfer_kind_of(job),
                       x.steps.has_end()};
  // For these, a full store must not hold up the report of the end.
  if (stores_undeclared(x) || job == command_job::copy_failed
      || x.steps.is_part_optional()
      || (job == command_job::copy_stopped && x.steps.is_success())
      || (job == command_job::store_checkpoint
          && x.large_kind != large_checkpoint_kind::named))
    out.never_wait_for_space();
  return out;
}

const char* describe_transfer(transfer_kind x) {
  return x == transfer_kind::inputs    ? "fetching its files"
         : x == transfer_kind::outputs ? "storing its outputs"
                                       : "storing its checkpoint";
}

/// The thread of a transfer.
void run_transfer(const caf::actor_addr& host, uint64_t id,
                  transfer_retries retries, file_access how,
                  const attempt_context& at,
                  const exec_host_state::transfer_work& work) {
  transfer_meter meter;
  how.on_progress = [&](uint64_t done, uint64_t all) {
    retries.progress(done);
    if (auto text = meter.advance(done, all, transfer_clock::now()); done > 0)
      send_if_alive(host, transfer_update{id, std::move(text)});
  };
  how.on_stage = [&](auto& text) {
    send_if_alive(host, transfer_update{id, text, false, true});
  };
  transfer_done out{id};
  auto show_failure = [&] {
    send_if_alive(host,
                  transfer_update{id, out.failure->message, true,
                                  out.is_environment_failure,
                                  out.failure->code == ec::storage_failure});
  };
  do {
    auto done = work(how, at, out);
    out.failure = done ? std::nullopt : std::optional{done.error()};
  } while (
    out.failure
    && retries.pause_after(*out.failure, how.is_cancelled, show_failure));
  send_if_alive(host, std::move(out));
}

/// Stores what a command without declared outputs has written, if it may be.
result<> store_changed_files(const file_access& how, const attempt_context& at,
                             const proto::TaskFiles& files, bool may_store) {
  auto found = find_unnamed_files(at, files);
  if (std::error_code ignored;
      found ? found.value().empty() : !exists(at.working_folder, ignored))
    return ok();
  if (!found || !may_store)
    return found ? error{ec::invalid_argument,
                         "the task has a secret or a private variable"}
                 : found.error();
  return store_undeclared(how, at, found.value());
}

/// Checks the read-only inputs, and stores the outputs. A marker file is in the
/// folder while any output is missing from the store.
result<>
store_outputs_with_marker(const file_access& how, const attempt_context& at,
                          const proto::TaskFiles& files,
                          proto::FolderRecord record, transfer_done& out) {
  if (auto okay = check_readonly_inputs(at); !okay) {
    out.has_changed_input = true;
    return okay;
  }
  if (auto mode = record.undeclared(); files.outputs().empty())
    return mode == proto::FolderRecord::KEPT
             ? ok()
             : store_changed_files(how, at, files,
                                   mode == proto::FolderRecord::STORED);
  record.set_working_folder(at.working_folder);
  *record.mutable_outputs() = files.outputs();
  // On a retry, keep the existing record, which may have been marked as synced.
  if (auto known = read_record(at.folder); !known || !known->has_success())
    write_record(at.folder, record);
  auto mark = at.folder / unstored_entry;
  auto note = files;
  note.clear_inputs();
  // Ignore a failure: on a full disk, the upload matters more than the marker.
  std::ignore = write_small_file(mark, note.SerializeAsString());
  auto done = store_outputs(how, at, files, out.notes);
  if (std::error_code ignored;
      done ? at.rank.has_value() : !left_outputs_unstored(done.error()))
    std::filesystem::remove(mark, ignored);
  if (done || !is_missing_output(done.error()))
    return done;
  record.set_lacks_outputs(true);
  write_record(at.folder, std::move(record));
  if (auto found = find_unnamed_files(at, files))
    for (auto& x : found.value())
      if (x.entry.kind() == proto::FileEntry::FILE
          && out.unnamed_files.size() <= max_listed_files)
        out.unnamed_files.push_back(x.entry.path());
  return done;
}

proto::FinishCommand::Item outcome_of_failed_setup(const error& why,
                                                   bool is_of_files) {
  auto text = (is_of_files ? "cannot fetch its files: " : "") + why.message;
  if (may_pass(why))
    return refused_by_node(text);
  auto end = failed(is_of_files ? "bad_input" : "bad_environment", text);
  end.set_is_final(is_of_files && is_input_conflict(why));
  return end;
}

result<> prepare_environment(preparation x, const file_access& how,
                             const attempt_context& at, transfer_done& out) {
  x.order.user = at.folder;
  x.serve(at.key, how);
  auto folder = x.run(how);
  out.is_environment_failure = !folder;
  if (!folder)
    return error{folder.error().code,
                 "preparing its environment: " + folder.error().message};
  out.environment = folder.value();
  return ok();
}

/// Says what a command has written in place of a missing output.
/// @param paths Empty for a rank, which does not know the files of the others.
std::string describe_unnamed(const task_id& id,
                             const std::vector<std::string>& paths) {
  std::string out;
  for (size_t i = 0; i < std::min(paths.size(), max_listed_files); ++i)
    out += (i > 0 ? ", " : "; it wrote ") + in_quotes(paths[i]);
  return out + (paths.size() > max_listed_files ? " and more" : "")
         + "; to store " + (paths.empty() ? "another file" : "one of these")
         + " without running it again: coppice retry " + to_string(id)
         + " --output NAME";
}

/// @pre *done* has a failure.
proto::FinishCommand::Item end_without_outputs(const run_start& start,
                                               const transfer_done& done) {
  auto& why = *done.failure;
  auto id
    = start.rank ? to_attempt_key(start.rank->gang(), 0).task : start.key.task;
  if (done.has_changed_input)
    return failed("bad_input", why.message);
  auto text = why.message;
  auto has_others = !done.unnamed_files.empty();
  if (is_beyond_limits(why))
    text += "; 'coppice get " + to_string(start.key.task)
            + "' fetches them from the node";
  else if (has_others || (start.rank && is_missing_output(why)))
    text += describe_unnamed(id, done.unnamed_files);
  auto end = is_missing_output(why)
               ? failed("missing_output", text)
               : failed("bad_output", "cannot store its outputs: " + text);
  // Do not retry if the output's name is probably wrong: another attempt would
  // write the same files.
  end.set_is_final(is_beyond_limits(why)
                   || (has_others && start.spec->retry().attempts() == 0));
  // Another rank may have written the file under another name.
  end.set_has_unsaved_work(has_others || start.rank);
  return end;
}

proto::CopyRound outcome_of_part(const run_start& start,
                                 const transfer_done& done) {
  auto out = done.round;
  if (out.step() == proto::CopyRound::IDLE)
    out.set_step(proto::CopyRound::GIVEN_UP);
  if (done.failure)
    set_error(
      *out.mutable_failure(),
      {done.failure->code, "rank " + std::to_string(start.rank->number()) + ": "
                             + clean_utf8(done.failure->message, 1'024)});
  return out;
}

result<> fetch_for_start(const file_access& how, const attempt_context& at,
                         const file_origins& from,
                         const std::optional<preparation>& environment,
                         transfer_done& out) {
  COPPICE_TRY(environment ? prepare_environment(*environment, how, at, out)
                          : ok());
  out.placed = COPPICE_TRY(place_first_files(how, at, from));
  out.notes = out.placed.notes;
  if (!from.spec->exec().files().inputs().empty() || !from.checkpoints.empty()
      || from.previous > 0)
    out.placed_bytes
      = measure_attempt(at.folder, {}, device_of(at.folder)).bytes;
  return ok();
}

result<>
store_large_checkpoint(const file_access& how, const attempt_context& at,
                       const std::filesystem::path& from, transfer_done& out) {
  out.tree = COPPICE_TRY(store_checkpoint(how, at, from));
  return ok();
}

} // namespace

exec_host_state::transfer_work exec_host_state::work_of(exec_attempt& x,
                                                        command_job job) {
  auto& spec = x.start.spec;
  switch (job) {
    case command_job::fetch_inputs:
      return
        [from = file_origins{spec, x.start.checkpoints, x.steps.record(),
                             x.start.previous, x.start.previous_places,
                             x.start.strays_killed, x.start.follows_change},
         log_file = x.start.log_file,
         environment = preparation_of(x)](auto& how, auto& at, auto& out) {
          // This syncs, which would keep the actor from all other commands.
          out.private_values = save_private_values(log_file, from.spec->exec());
          return out.private_values
                   ? fetch_for_start(how, at, from, environment, out)
                   : ok();
        };
    case command_job::store_checkpoint:
      if (x.large_kind != large_checkpoint_kind::named)
        return snapshot_work(x);
      return [from = x.large_checkpoint](auto& how, auto& at, auto& out) {
        return store_large_checkpoint(how, at, from, out);
      };
    case command_job::store_outputs:
      return [spec, record = x.steps.record()](auto& how, auto& at, auto& out) {
        return store_outputs_with_marker(how, at, spec->exec().files(), record,
                                         out);
      };
    default:
      return copy_work(x, job);
  }
}

std::optional<preparation>
exec_host_state::preparation_of(const exec_attempt& x) {
  auto& exec = x.start.spec->exec();
  if (!exec.has_runs_in() || !x.rights)
    return std::nullopt;
  if (!builds)
    builds.emplace(self->system(), options.launcher);
  return preparation{
    exec.runs_in(),   std::string{effective_product(*x.start.spec)},
    exec.secrets(),   x.rights.value(),
    x.start.log_file, options.environments,
    builds->runner()};
}

void exec_host_state::begin_transfer(exec_attempt& x,
                                     const command_actions::begin_job& what) {
  auto id = x.start.launch_id;
  x.cancel = std::make_shared<std::atomic<bool>>(what.is_cancelled);
  if (!x.rights)
    return self->send(self, transfer_done{id, x.rights.error()});
  if (!x.start.has_store || !options.cluster)
    return self->send(
      self,
      transfer_done{id, error{ec::invalid_argument,
                              "what a node starts by itself can only save "
                              "a file of up to 16 MiB"}});
  on_transfer_update(x, {id, ""});
  auto retries = retries_for(x, what.job);
  // Do not delay the uploads of a task with inputs: the next attempt may be
  // waiting to reuse its folder.
  auto may_batch = x.start.spec->exec().files().inputs().empty();
  auto how = access_for(x.cancel, may_batch);
  how.uploader.set_product(std::string{effective_product(*x.start.spec)});
  how.uploader.set_is_optional(x.steps.is_part_optional());
  auto work = work_of(x, what.job);
  if (x.steps.stores_parts()
      && transfer_kind_of(what.job) == transfer_kind::checkpoint)
    work = part_work(x, std::move(work));
  auto run = [=, host = self->address(), at = context_of(x)] {
    run_transfer(host, id, retries, how, at, work);
  };
  if (!file_threads.run(run))
    self->send(self, transfer_done{id, no_thread_for_files()});
}

file_access exec_host_state::access_for(cancel_flag cancel, bool may_batch) {
  if (!line)
    line.emplace(self->system(), options.cluster, options.files);
  return line->access(std::move(cancel), may_batch);
}

attempt_context exec_host_state::context_of(const exec_attempt& x) const {
  attempt_context out{
    x.start.key, x.start.folder,    working_folder_of(x.start),
    {},          x.process.at_ms(), options.room};
  out.number = x.number;
  out.is_reusable = x.start.spec->reuse();
  if (x.start.rank && x.start.rank->shares_files())
    out.rank = x.start.rank->number();
  if (auto* user = x.user())
    out.owner = {user->ids.uid(), user->ids.gid()};
  if (auto& input_cache = options.files.readonly_inputs;
      input_cache && has_readonly_inputs(x.start.spec->exec().files()))
    out.readonly_home = input_cache->dir();
  return out;
}

void exec_host_state::update_transfer_warning(const exec_attempt& x) {
  auto text = x.blocked_reason.empty()
                ? x.steps.describe_overdue(self->clock().now())
                : "is blocked while " + x.blocked_reason;
  options.troubles->with([&](auto& all) {
    if (text.empty())
      all.erase(x.start.launch_id);
    else
      all[x.start.launch_id]
        = "task " + to_string(x.start.key.task) + ' ' + text;
  });
}

void exec_host_state::on_transfer_update(exec_attempt& x,
                                         const transfer_update& update) {
  if (x.steps.job() == command_job::none)
    return;
  auto text = clean_utf8(
    update.is_stage ? update.text
                    : describe_transfer(transfer_kind_of(x.steps.job()))
                        + (update.text.empty() ? "" : ": " + update.text),
    1'024);
  x.blocked_reason = update.is_blocked_by_error ? text : "";
  update_transfer_warning(x);
  x.steps.on_job_progress(step, std::move(text), update.lacks_room);
}

void exec_host_state::on_transfer_done(exec_attempt& x, transfer_done& done) {
  for (size_t i = 0; i < std::min<size_t>(done.notes.size(), 10); ++i)
    note_in_log(x, done.notes[i]);
  switch (transfer_kind_of(x.steps.job())) {
    case transfer_kind::inputs:
      on_inputs_done(x, done);
      break;
    case transfer_kind::checkpoint:
      if (done.info)
        x.checkpoint_info = std::move(*done.info);
      x.was_postponed = done.is_postponed;
      if (x.steps.stores_parts())
        x.steps.on_part_stored(step, outcome_of_part(x.start, done));
      else
        x.steps.on_checkpoint_stored(step, std::move(done.tree), done.failure,
                                     done.is_postponed);
      break;
    case transfer_kind::outputs:
      if (stores_undeclared(x) && !done.has_changed_input) {
        if (done.failure)
          note_in_log(x, "its files stay on the node, and are not stored: "
                           + done.failure->message);
        x.steps.on_undeclared_stored(step, done.failure.has_value());
        break;
      }
      x.steps.on_outputs_stored(
        step, done.failure ? std::optional{end_without_outputs(x.start, done)}
                           : std::nullopt);
      break;
  }
  x.blocked_reason.clear();
  update_transfer_warning(x);
}

void exec_host_state::on_inputs_done(exec_attempt& x, transfer_done& done) {
  if (auto& saved = done.private_values; !saved)
    return fail_start(x, failed("cannot_start", saved.error().message));
  if (done.failure)
    return x.steps.on_not_started(
      step,
      outcome_of_failed_setup(*done.failure, !done.is_environment_failure));
  x.start.spec = std::move(done.placed.spec);
  x.start.environment = std::move(done.environment);
  if (done.placed.origin.lacks_checkpoint)
    x.start.checkpoints.clear();
  x.resume = std::move(done.placed.resume);
  x.has_strays = done.placed.has_strays;
  x.placed_bytes = done.placed_bytes;
  x.steps.on_inputs_fetched(step, x.start.spec, std::move(done.placed.origin));
}

} // namespace coppice
