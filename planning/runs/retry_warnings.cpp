// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/retry_warnings.hpp"

#include "planning/changes/change_target.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/spec_reader.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Number of jobs that one warning describes.
constexpr size_t max_described_jobs = 5;

/// Returns whether a user has changed a single piece of a job, or of any job in
/// a nested run.
bool has_changed_pieces(const table_view& view, const task_id& job) {
  auto row = get_task(view, job);
  if (!row || !row->has_job())
    return false;
  auto parts = parts_of(job, *row);
  if (!row->job().flow())
    return !get_listed(view, task_list::changed_pieces, parts).empty();
  for (uint32_t i = 0; i < parts.count; ++i)
    if (has_changed_pieces(view, parts.at(i)))
      return true;
  return false;
}

std::string lost_changes_warning(const std::string& job) {
  return job + " loses the changes to its single pieces";
}

/// Compares the jobs of a run, and of the runs in it, with new definitions.
class definition_comparison {
public:
  definition_comparison(const table_view& view, const proto::FlowRun& latest,
                        const proto::RetryCommand& command)
    : view_(view),
      latest_(latest),
      command_(command) {}

  /// @param path The name of the run as users write it, such as RUN/JOB.
  void add_run(const task_id& id, const std::string& path,
               const proto::Flow& now) {
    auto row = get_task(view_, id);
    auto spec = spec_reader{}.read(view_, id);
    if (!row || !spec)
      return;
    auto& old = spec->flow().flow().jobs();
    for (auto i = 0; i < std::min(old.size(), now.jobs_size()); ++i) {
      auto job = parts_of(id, *row).at(static_cast<uint64_t>(i));
      auto name = path + '/' + old[i].name();
      auto inner = std::ranges::find(latest_.flows(), now.jobs(i).flow(),
                                     &proto::Flow::name);
      if (inner != latest_.flows().end())
        add_run(job, name, *inner);
      else
        add_job({id, job, name}, old[i], now.jobs(i));
    }
  }

  const std::vector<std::string>& warnings() const {
    return warnings_;
  }

private:
  struct named_job {
    task_id run;
    task_id id;
    std::string path;
  };

  void add_job(const named_job& job, const proto::FlowJob& old,
               const proto::FlowJob& now) {
    auto row = get_task(view_, job.id).value_or(proto::TaskRow{});
    if (row.state() == proto::SUCCEEDED)
      return;
    auto before = old.task();
    for (auto& change : changes_of_job(view_, job.run, job.id))
      apply_change(change, before);
    if (!is_same_task(before, old.task()))
      warnings_.push_back(job.path
                          + " gets its options from the definition again, not "
                            "from 'coppice change'");
    before.set_priority(now.task().priority());
    if (!is_same_task(before, now.task()) && has_changed_pieces(view_, job.id))
      warnings_.push_back(lost_changes_warning(job.path));
    auto can_keep
      = old.split() == now.split() && has_same_shape(before, now.task());
    auto is_kept
      = command_.keeps_progress()
        || std::ranges::binary_search(command_.kept_jobs(), job.id.sequence);
    // With `reuse`, other rows leave the checkpoints of the same pieces alone.
    if (can_keep ? is_kept || may_keep_progress(before, now.task())
                 : now.task().reuse() && row.has_job())
      return;
    if (auto loss = describe_loss(job, row, before); !loss.empty())
      warnings_.push_back(
        job.path + " starts from scratch, because its definition has changed"
        + loss
        + (can_keep ? "; with --keep-progress it would have continued" : ""));
  }

  static bool is_same_task(const proto::TaskSpec& x, const proto::TaskSpec& y) {
    return google::protobuf::util::MessageDifferencer::Equals(x, y);
  }

  /// Returns the part of a warning that describes the checkpoints that a job
  /// would lose; empty if the job has none.
  std::string describe_loss(const named_job& job, const proto::TaskRow& row,
                            const proto::TaskSpec& spec) const {
    if (auto head = get_checkpoint(view_, job.id))
      return "; to fetch its old checkpoint: coppice get " + job.path
             + " --checkpoint --attempt " + std::to_string(head->attempt());
    return row.job().begun() > 0 && resumes(spec.exec())
             ? "; its pieces lose their checkpoints"
             : "";
  }

  const table_view& view_;
  const proto::FlowRun& latest_;
  const proto::RetryCommand& command_;
  std::vector<std::string> warnings_;
};

std::vector<std::string> warn_of_new_definition(const table_view& view,
                                                const task_id& run,
                                                const proto::RetryCommand& x) {
  proto::TaskSpec spec;
  if (x.spec().empty() || !parse_message(spec, x.spec()))
    return {};
  definition_comparison comparison{view, spec.flow(), x};
  comparison.add_run(run, to_string(run), spec.flow().flow());
  return comparison.warnings();
}

std::vector<std::string> warn_of_rerun_jobs(const table_view& view,
                                            const task_id& run,
                                            const proto::RetryCommand& x) {
  if (x.jobs().empty() || x.how() == proto::LEAVE_OUT)
    return {};
  auto row = get_task(view, run);
  auto spec = spec_reader{}.read(view, run);
  if (!row || !spec)
    return {};
  auto& flow = spec->flow().flow();
  std::vector<std::string> out;
  for (auto i : jobs_to_rerun(flow, x))
    if (has_changed_pieces(view, parts_of(run, *row).at(i)))
      out.push_back(
        lost_changes_warning(to_string(run) + '/'
                             + flow.jobs(static_cast<int>(i)).name())
        + ", because it starts from scratch; a plain 'coppice retry' would "
          "have kept them");
  return out;
}

/// Returns a warning if `apply` cannot have corrected the files of a run.
std::string warn_of_own_files(const table_view& view, const task_id& run) {
  auto row = get_task(view, run);
  auto spec
    = row && row->job().flow() ? spec_reader{}.read(view, run) : std::nullopt;
  if (!spec || !(spec->flow().is_from_file() || spec->flow().has_replaced()))
    return {};
  return to_string(run) + " keeps the files that 'flow start' has sent; to use "
         + "corrected ones, start a new run";
}

} // namespace

std::string warn_of_retry(const table_view& view,
                          const proto::RetryCommand& x) {
  if (x.ids().empty())
    return {};
  auto run = to_attempt_key(x.ids(0), 0).task;
  auto all = warn_of_new_definition(view, run, x);
  for (auto& text : warn_of_rerun_jobs(view, run, x))
    all.push_back(std::move(text));
  if (auto text = warn_of_own_files(view, run); !text.empty())
    all.push_back(std::move(text));
  for (auto& id : x.ids())
    if (auto text = warn_of_failure_copy(view, to_attempt_key(id, 0).task);
        !text.empty() && !x.fresh())
      all.push_back(std::move(text));
  std::string out;
  for (size_t i = 0; i < std::min(all.size(), max_described_jobs); ++i)
    out += (i > 0 ? ". " : "") + all[i];
  if (all.size() > max_described_jobs)
    out += ". " + std::to_string(all.size() - max_described_jobs)
           + " more jobs are affected";
  return out;
}

} // namespace coppice
