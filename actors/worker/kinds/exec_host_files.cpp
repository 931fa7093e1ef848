// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that moves the files of commands.

#include "actors/worker/folder_record.hpp"
#include "actors/worker/kinds/exec_host.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "files/changed_inputs.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/environments/environment_shelf.hpp"
#include "files/folder_reader.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/transfer_meter.hpp"
#include "runtime/text/utf8.hpp"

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

/// Checks the read-only inputs, and stores the outputs. A marker file is in the
/// folder while any output is missing from the store.
result<>
store_outputs_with_marker(const file_access& how, const attempt_context& at,
                          const proto::TaskFiles& files,
                          proto::FolderRecord record, transfer_done& out) {
  if (auto okay = check_readonly_inputs(at); !okay || files.outputs().empty())
    return okay;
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
  if (std::error_code ignored; !done && !left_outputs_unstored(done.error()))
    std::filesystem::remove(mark, ignored);
  if (done || !is_missing_output(done.error()))
    return done;
  record.set_lacks_outputs(true);
  write_record(at.folder, std::move(record));
  out.unnamed_files = find_unnamed_files(at.working_folder, files,
                                         how.cache.get(), max_listed_files + 1);
  return done;
}

proto::FinishCommand::Item outcome_of_failed_setup(const error& why,
                                                   bool is_of_files) {
  auto text = (is_of_files ? "cannot fetch its files: " : "") + why.message;
  if (may_pass(why))
    return refused_by_node(text);
  auto end = failed(is_of_files ? "bad_input" : "bad_environment", text);
  end.set_is_final(is_input_conflict(why));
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
std::string describe_unnamed(const task_id& id,
                             const std::vector<std::string>& paths) {
  std::string out = "; it wrote ";
  for (size_t i = 0; i < std::min(paths.size(), max_listed_files); ++i)
    out += (i > 0 ? ", " : "") + in_quotes(paths[i]);
  return out + (paths.size() > max_listed_files ? " and more" : "")
         + "; to store one of these without running it again: coppice retry "
         + to_string(id) + " --output NAME";
}

/// @pre *done* has a failure.
proto::FinishCommand::Item end_without_outputs(const run_start& start,
                                               const transfer_done& done) {
  auto& why = *done.failure;
  auto& id = start.key.task;
  if (is_changed_input(why))
    return failed("bad_input", why.message);
  auto text = why.message;
  auto has_others = !done.unnamed_files.empty();
  if (is_beyond_limits(why))
    text += "; 'coppice get " + to_string(id) + "' fetches them from the node";
  else if (has_others)
    text += describe_unnamed(id, done.unnamed_files);
  auto end = is_missing_output(why)
               ? failed("missing_output", text)
               : failed("bad_output", "cannot store its outputs: " + text);
  // Do not retry if the output's name is probably wrong: another attempt would
  // write the same files.
  end.set_is_final(is_beyond_limits(why)
                   || (has_others && start.spec->retry().attempts() == 0));
  end.set_has_unsaved_work(has_others);
  return end;
}

result<> fetch_for_start(const file_access& how, const attempt_context& at,
                         const file_origins& from,
                         const std::optional<preparation>& environment,
                         transfer_done& out) {
  auto done
    = environment ? prepare_environment(*environment, how, at, out) : ok();
  auto placed = done ? place_first_files(how, at, from) : done.error();
  if (!placed)
    return placed.error();
  out.placed = std::move(placed.value());
  out.notes = out.placed.notes;
  return ok();
}

result<>
store_large_checkpoint(const file_access& how, const attempt_context& at,
                       const std::filesystem::path& from, transfer_done& out) {
  auto tree = store_checkpoint(how, at, from);
  if (!tree)
    return tree.error();
  out.tree = std::move(tree.value());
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
         environment = preparation_of(x)](auto& how, auto& at, auto& out) {
          return fetch_for_start(how, at, from, environment, out);
        };
    case command_job::store_checkpoint:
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
  const transfer_retries retries{transfer_kind_of(what.job), x.steps.has_end()};
  // Do not delay the uploads of a task with inputs: the next attempt may be
  // waiting to reuse its folder.
  auto may_batch = x.start.spec->exec().files().inputs().empty();
  auto how = access_for(x.cancel, may_batch);
  how.uploader.set_product(std::string{effective_product(*x.start.spec)});
  auto run = [=, host = self->address(), at = context_of(x),
              work = work_of(x, what.job)] {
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
  // One warning is enough while checkpoints keep leaving out the outputs.
  if (auto& last = x.checkpoint_info;
      done.omits_outputs && last.digest() != 0 && last.outputs().empty())
    done.notes.clear();
  for (size_t i = 0; i < std::min<size_t>(done.notes.size(), 10); ++i)
    note_in_log(x, done.notes[i]);
  switch (transfer_kind_of(x.steps.job())) {
    case transfer_kind::inputs:
      on_inputs_done(x, done);
      break;
    case transfer_kind::checkpoint:
      if (done.info)
        x.checkpoint_info = std::move(*done.info);
      x.steps.on_checkpoint_stored(step, std::move(done.tree), done.failure,
                                   done.omits_outputs);
      break;
    case transfer_kind::outputs:
      x.steps.on_outputs_stored(
        step, done.failure ? std::optional{end_without_outputs(x.start, done)}
                           : std::nullopt);
      break;
  }
  x.blocked_reason.clear();
  update_transfer_warning(x);
}

void exec_host_state::on_inputs_done(exec_attempt& x, transfer_done& done) {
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
  x.steps.on_inputs_fetched(step, x.start.spec, std::move(done.placed.origin));
}

} // namespace coppice
