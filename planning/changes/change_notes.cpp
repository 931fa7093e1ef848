// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/changes/change_notes.hpp"

#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/spec_reader.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Lists the changed options that take effect only with the next attempt.
std::string options_for_next_attempt(const proto::SpecChange& change,
                                     const proto::TaskSpec& before,
                                     const proto::TaskSpec& after) {
  std::string out;
  for (auto& key : changed_options(change, before, after))
    if (!applies_at_once(key))
      out += (out.empty() ? "" : ", ") + key;
  return out;
}

/// Returns a warning if a job's run would time out before the job does.
std::string note_run_timeout(const table_view& view, const change_target& x,
                             const proto::TaskSpec& after) {
  auto row = x.row.in_run() ? get_parent(view, x.id, x.row) : std::nullopt;
  if (!row)
    return {};
  auto run = job_of(x.id, x.row);
  auto limit = to_milliseconds(read_rules(view, run, *row).timeouts().total());
  auto own = to_milliseconds(after.timeouts().total());
  if (limit.count() == 0 || (own.count() > 0 && own <= limit))
    return {};
  return "its run has a timeout of " + format_duration(limit)
         + "; to extend that: coppice change " + to_string(run)
         + " --timeout TIME";
}

} // namespace

std::vector<std::string>
change_notes(const table_view& view, const proto::ChangeRequest& request,
             const change_target& x, const proto::TaskSpec& after) {
  std::vector<std::string> out;
  auto& job = x.row.job();
  auto later = options_for_next_attempt(request.change(), x.spec, after);
  auto is_running = x.row.state() == proto::LEASED && !job.flow()
                    && (!x.row.has_job() || job.leased() > 0);
  if (is_running && !later.empty() && !request.now())
    out.push_back("from the next attempt on: " + later
                  + (x.spec.has_exec()
                       ? "; 'coppice change --now' saves and restarts the "
                         "running attempts"
                       : ""));
  if (is_running && !request.now()
      && changes_option(request.change(), "output"))
    out.emplace_back(
      "the running attempt still stores the old outputs; after it "
      "succeeds, 'coppice get' with --attempt=last can fetch its other files");
  if (changes_option(request.change(), "command")
      && !changes_option(request.change(), "script")
      && !after.exec().script().empty())
    out.emplace_back("the words after -- are passed as arguments to the task's "
                     "script; --script '' removes the script");
  if (is_running && request.now() && !x.row.has_job() && !resumes(after.exec())
      && (!later.empty() || has_newer_spec(view, x.id)))
    out.emplace_back(get_checkpoint(view, x.id)
                       ? "the restart waits for the command's next checkpoint; "
                         "'coppice explain' shows whether it is still waiting"
                       : "it has neither --resume nor a checkpoint so far, so "
                         "a restart may begin from scratch");
  if (x.row.attempt() > 0 && !request.fresh()
      && renames_saved_files(x.spec.exec().files(), after.exec().files()))
    out.emplace_back(
      is_running && !request.now()
        ? "the running attempt does not save the newly named files, so a move "
          "to another node leaves them behind"
        : "the next attempt takes the newly named files from the folder of the "
          "last one, if its node still has that");
  if (x.row.attempt() > 0 && !request.fresh() && resumes(after.exec())
      && has_readonly_inputs(request.change().values().exec().files()))
    out.emplace_back(
      "a read-only input keeps its file times, so 'make' rebuilds from it only "
      "if they are newer than what it has built");
  if (auto text = warn_of_failure_copy(view, x.id);
      !text.empty() && request.retry() && !request.fresh())
    out.push_back("warning: " + text);
  if (!later.empty() && !job.flow() && job.succeeded() > 0)
    out.push_back(
      (after.reuse()
           && std::ranges::any_of(
             changed_options(request.change(), x.spec, after),
             changes_reuse_key)
         ? "reuse compares these options, so a retry also runs the pieces that "
           "have succeeded: "
         : "the pieces that have succeeded do not run again: ")
      + std::to_string(job.succeeded()));
  if (has_ended(x.row.state()) && x.row.state() != proto::SUCCEEDED
      && !request.retry())
    out.push_back("it has ended; to run it again: coppice retry "
                  + to_string(x.id));
  if (auto each = to_milliseconds(after.timeouts().attempt());
      changes_option(request.change(), "timeout") && each.count() > 0
      && !changes_option(request.change(), "attempt_timeout"))
    out.push_back("each attempt is still stopped after " + format_duration(each)
                  + "; that is the option attempt_timeout");
  if (changes_option(request.change(), "timeout"))
    if (auto note = note_run_timeout(view, x, after); !note.empty())
      out.push_back(note);
  return out;
}

} // namespace coppice
