// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/first_files.hpp"

#include "actors/worker/folder_record.hpp"
#include "files/changed_inputs.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/worker/folder_rules.hpp"

#include <chrono>
#include <utility>

namespace coppice {

namespace {

std::optional<proto::FolderRecord>
find_usable_record(const file_origins& from) {
  auto out = peek_record(from.previous_places, from.record.work_id());
  if (!out)
    out = peek_record(from.previous_places, older_work_id_of(*from.spec));
  if (out)
    out->set_work_id(from.record.work_id());
  return out;
}

/// Fetches the inputs that a checkpoint does not cover.
result<> place_other_inputs(const file_access& how, const attempt_context& at,
                            proto::TaskSpec& spec,
                            const proto::CheckpointInfo& saved) {
  return fetch_inputs(how, at, spec,
                      covered_patterns(saved, spec.exec().files()));
}

/// Places a checkpoint from the store, with the current inputs in it.
result<> place_checkpoint(const file_access& how, const attempt_context& at,
                          const proto::CheckpointHead& x, first_files& out) {
  if (x.tree().empty())
    return ok();
  std::vector<std::string> updated;
  auto files
    = read_updated_checkpoint(how, x, out.spec->exec().files(), updated);
  auto done = files ? fetch_checkpoint(how, at, x.tree(), files.value())
                    : files.error();
  if (done && !updated.empty())
    out.notes.push_back("new inputs replace their copies in the checkpoint: "
                        + some_names(updated));
  return done;
}

/// Places the files of the previous attempt.
/// @returns Whether there were any. If not, the working folder is empty.
result<bool> place_previous(const file_access& how, const attempt_context& at,
                            const file_origins& from, first_files& out) {
  auto record = out.has_strays ? std::nullopt : find_usable_record(from);
  if (!record)
    return false;
  out.spec = std::make_shared<proto::TaskSpec>(*from.spec);
  auto done = complete_spec(how, *out.spec);
  auto& files = out.spec->exec().files();
  if (done && !is_folder_reusable(*record, files))
    return false;
  proto::CheckpointInfo moved;
  *moved.mutable_outputs() = files.outputs();
  if (done && !record->has_success())
    done = place_other_inputs(how, at, *out.spec, moved);
  if (!done)
    return done.error();
  if (record->has_success()
        ? !take_working_folder(from.previous_places, at)
        : !take_restart_files(from.previous_places, at, files)) {
    remove_folder(at.working_folder);
    return false;
  }
  record->clear_is_synced();
  update_record_outputs(files, *record);
  if (!record->has_success())
    record->set_has_resumed(true);
  out.origin.record = std::move(*record);
  out.origin.taken_over.emplace().set_attempt(from.previous);
  return true;
}

/// Fetches the inputs and the newest intact checkpoint. If no checkpoint is
/// intact, the command starts from scratch.
result<> place_stored(const file_access& how, const attempt_context& at,
                      const file_origins& from, first_files& out) {
  auto& heads = from.checkpoints;
  for (size_t i = 0;; ++i) {
    out.spec = std::make_shared<proto::TaskSpec>(*from.spec);
    out.origin = {i > 0 && i == heads.size(), from.record};
    out.origin.record.clear_missing_outputs();
    out.origin.record.set_has_resumed(i < heads.size());
    if (i == heads.size())
      return fetch_inputs(how, at, *out.spec);
    auto done = complete_spec(how, *out.spec);
    if (done)
      done = place_other_inputs(how, at, *out.spec, heads[i].info());
    if (!done)
      return done;
    *out.origin.record.mutable_missing_outputs()
      = outputs_missing_in(heads[i].info(), out.spec->exec().files());
    done = place_checkpoint(how, at, heads[i], out);
    if (done || may_pass(done.error()) || is_input_conflict(done.error()))
      return done;
    remove_folder(resumes(from.spec->exec()) ? at.working_folder
                                             : at.folder / checkpoint_entry);
    out.notes.push_back((i + 1 < heads.size()
                           ? "it resumes from its second-to-last checkpoint: "
                           : "it starts without its checkpoint: ")
                        + done.error().message);
  }
}

/// Compares the restart files with what the store has, and prepares to save
/// them.
void watch_restart_files(const attempt_context& at, const file_origins& from,
                         first_files& out) {
  auto& files = out.spec->exec().files();
  auto& [lacks_checkpoint, record, taken_over] = out.origin;
  auto found = scan_restart_files(at, files, false);
  auto digest = found ? digest_restart_files(found.value()) : 0;
  auto has_checkpoint = !from.checkpoints.empty() && !lacks_checkpoint;
  if (taken_over) {
    taken_over->set_until_ms(found ? last_written_ms(found.value()) : 0);
    taken_over->set_is_ahead(!has_checkpoint
                             || from.checkpoints[0].info().digest() != digest);
  } else if (!has_checkpoint) {
    record.set_initial_digest(digest);
  }
  out.resume
    = std::make_shared<resume_files>(at, files, record.initial_digest());
  if (!taken_over || (record.is_saved() && !taken_over->is_ahead()))
    out.resume->mark_as_saved();
  record.clear_is_saved();
}

} // namespace

result<first_files> place_first_files(const file_access& how,
                                      const attempt_context& at,
                                      const file_origins& from) {
  first_files out;
  constexpr std::chrono::seconds max_kill_time{10};
  out.has_strays = from.strays_killed.valid()
                   && from.strays_killed.wait_for(max_kill_time)
                        != std::future_status::ready;
  auto has_previous = place_previous(how, at, from, out);
  if (!has_previous)
    return has_previous.error();
  if (auto done
      = has_previous.value() ? ok() : place_stored(how, at, from, out);
      !done)
    return done.error();
  auto& record = out.origin.record;
  auto number = std::to_string(from.previous);
  if (record.has_success()) {
    out.origin.taken_over->set_until_ms(wall_clock_ms());
    out.origin.taken_over->set_is_ahead(true);
    out.notes.push_back("the command has succeeded in attempt " + number
                        + "; this attempt only stores its outputs");
  } else if (resumes(out.spec->exec())) {
    watch_restart_files(at, from, out);
  } else {
    return out;
  }
  record.set_working_folder(at.working_folder);
  *record.mutable_outputs() = out.spec->exec().files().outputs();
  write_record(at.folder, record);
  return out;
}

} // namespace coppice
