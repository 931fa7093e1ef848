// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/renewal_warnings.hpp"

#include "planning/changes/change_target.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/tables/formats.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Number of jobs that one warning describes.
constexpr size_t max_described_jobs = 5;

/// Compares the jobs of a run, and of the runs in it, with new definitions.
class definition_comparison {
public:
  definition_comparison(const table_view& view, const proto::FlowRun& latest,
                        bool keeps_progress)
    : view_(view),
      latest_(latest),
      keeps_progress_(keeps_progress) {}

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

  std::string text() const {
    std::string out;
    for (size_t i = 0; i < std::min(warnings_.size(), max_described_jobs); ++i)
      out += (i > 0 ? ". " : "") + warnings_[i];
    if (warnings_.size() > max_described_jobs)
      out += ". " + std::to_string(warnings_.size() - max_described_jobs)
             + " more jobs are affected";
    return out;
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
    auto can_keep
      = old.split() == now.split() && has_same_shape(before, now.task());
    if (can_keep && (keeps_progress_ || may_keep_progress(before, now.task())))
      return;
    if (auto loss = describe_loss(job, row); !loss.empty())
      warnings_.push_back(
        job.path + " starts from scratch, because its definition has changed"
        + loss
        + (can_keep ? "; with --keep-progress it would have continued" : ""));
  }

  static bool is_same_task(const proto::TaskSpec& x, const proto::TaskSpec& y) {
    return google::protobuf::util::MessageDifferencer::Equals(x, y);
  }

  /// Returns the part of a warning that describes the progress that a job would
  /// lose; empty if the job has none.
  std::string describe_loss(const named_job& job,
                            const proto::TaskRow& row) const {
    if (auto head = get_checkpoint(view_, job.id))
      return "; to fetch its old checkpoint: coppice get " + job.path
             + " --checkpoint --attempt " + std::to_string(head->attempt());
    if (row.job().begun() == 0)
      return {};
    return "; all its pieces run again, of which "
           + std::to_string(row.job().succeeded()) + " had succeeded";
  }

  const table_view& view_;
  const proto::FlowRun& latest_;
  bool keeps_progress_;
  std::vector<std::string> warnings_;
};

} // namespace

std::string warn_of_renewal(const table_view& view,
                            const proto::RetryCommand& x) {
  proto::TaskSpec spec;
  if (x.ids().empty() || get_format(view) < changes_format
      || !parse_message(spec, x.spec()))
    return {};
  auto id = to_attempt_key(x.ids(0), 0).task;
  definition_comparison review{view, spec.flow(), x.keeps_progress()};
  review.add_run(id, to_string(id), spec.flow().flow());
  return review.text();
}

} // namespace coppice
