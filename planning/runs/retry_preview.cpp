// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/retry_preview.hpp"

#include "planning/runs/retry_warnings.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/strings.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <format>
#include <ranges>
#include <string>
#include <vector>

namespace coppice {

namespace {

/// Number of jobs that one sentence names.
constexpr size_t max_previewed_jobs = 30;

/// Collects the sentences, and all that the version depends on.
class retry_preview {
public:
  explicit retry_preview(const table_view& view) : view_(view) {}

  void add_rerun(const task_id& run, const proto::TaskRow& row,
                 const proto::RetryCommand& x) {
    auto flow = flow_of_run(run);
    std::vector<std::string> jobs;
    for (auto place : x.jobs()) {
      auto job = read(parts_of(run, row).at(place));
      jobs.push_back(flow.jobs(static_cast<int>(place)).name());
      if (is_distributed(job) && job.job().succeeded() > 0)
        jobs.back() += std::format(" (all {}, also the {} that succeeded)",
                                   plural(job.job().pieces(), "piece"),
                                   job.job().succeeded());
    }
    add_list("These jobs run again from scratch", jobs);
    lines_.emplace_back("Their results and checkpoints are replaced. No other "
                        "job that has ended runs again.");
  }

  void add_retry(task_id id, proto::TaskRow row) {
    if (is_piece(row))
      if (auto job = get_parent(view_, id, row);
          job && job->in_run() && has_ended(job->state())) {
        id = job_of(id, row);
        row = std::move(*job);
      }
    if (!row.job().flow() && !row.in_run())
      return add_single(id, row);
    // The retry of a job begins the next round of all runs that contain it.
    for (std::optional at{row}; at;) {
      if (at->job().flow())
        add_round(id, *at);
      auto above = get_parent(view_, id, *at);
      id = job_of(id, *at);
      at = std::move(above);
    }
    lines_.emplace_back("The jobs that depend on them follow. Checkpoints and "
                        "pieces that have succeeded are kept.");
  }

  void add_warning(const std::string& text) {
    if (!text.empty())
      lines_.push_back(text + '.');
  }

  proto::TaskRow read(const task_id& id) {
    auto row = get_task(view_, id).value_or(proto::TaskRow{});
    state_ += std::format("{} {} {} {};", to_string(id),
                          static_cast<int>(row.state()), row.attempt(),
                          has_ended(row.state()) ? row.changed_ms() : 0);
    auto changes = get_change(view_, id);
    for (auto& change : changes.history())
      state_ += std::to_string(change.at_ms());
    return row;
  }

  proto::Shown to_shown() const {
    proto::Shown out;
    out.mutable_lines()->Add(lines_.begin(), lines_.end());
    out.set_version(std::to_string(stable_hash(state_)));
    return out;
  }

private:
  static bool is_distributed(const proto::TaskRow& x) {
    return x.has_job() && !x.job().flow();
  }

  static std::string unfinished_pieces(const proto::TaskRow& x) {
    return std::format("{} of {}", x.job().pieces() - x.job().succeeded(),
                       plural(x.job().pieces(), "piece"));
  }

  proto::Flow flow_of_run(const task_id& id) const {
    auto spec = spec_reader{}.read(view_, id).value_or(proto::TaskSpec{});
    return std::move(*spec.mutable_flow()->mutable_flow());
  }

  void add_single(const task_id& id, const proto::TaskRow& row) {
    lines_.push_back(
      to_string(id)
      + (is_distributed(row) ? " runs " + unfinished_pieces(row)
                                 + ". Those that have succeeded are kept."
         : get_checkpoint(view_, id)
           ? " is queued again, and resumes from its checkpoint."
           : " is queued again, and starts from the beginning."));
  }

  void add_round(const task_id& run, const proto::TaskRow& row) {
    auto flow = flow_of_run(run);
    std::vector<std::string> jobs;
    for (uint32_t place = 0; auto& definition : flow.jobs()) {
      auto id = parts_of(run, row).at(place++);
      auto job = get_task(view_, id);
      if (!job || !has_ended(job->state()) || job->state() == proto::SUCCEEDED
          || job->reason() == proto::NOT_NEEDED
          || job->reason() == proto::LEFT_OUT
          || (definition.may_fail() && job->state() != proto::SKIPPED))
        continue;
      read(id);
      jobs.push_back(std::format(
        "{} ({}{})", definition.name(), state_name(job->state()),
        is_distributed(*job) ? ", " + unfinished_pieces(*job) + " left" : ""));
    }
    add_list("These jobs of run " + to_string(run) + " run again", jobs);
  }

  void add_list(const std::string& start,
                const std::vector<std::string>& jobs) {
    if (jobs.empty())
      return;
    auto rest = jobs.size() - std::min(jobs.size(), max_previewed_jobs);
    lines_.push_back(start + ": "
                     + join(jobs | std::views::take(max_previewed_jobs), ", ")
                     + (rest > 0 ? std::format(" and {} more.", rest) : "."));
  }

  const table_view& view_;
  std::vector<std::string> lines_;
  std::string state_;
};

} // namespace

result<proto::RetryReply::Item> preview_retry(const table_view& view,
                                              const proto::RetryRequest& x) {
  auto is_branch = x.how() == proto::BRANCH;
  if (x.ids_size() != 1 || x.fresh() || x.jobs().empty() == is_branch)
    return error{ec::invalid_argument,
                 "there is a preview only for a plain retry, or for a branch"};
  auto id = COPPICE_TRY(parse_task_id(x.ids(0)));
  auto command = COPPICE_TRY(plan_retry(view, x));
  retry_preview preview{view};
  auto row = preview.read(id);
  if (row.state() == proto::TASK_STATE_UNSPECIFIED)
    return no_such_task(id);
  if (is_branch)
    preview.add_rerun(id, row, command);
  else
    preview.add_retry(id, row);
  preview.add_warning(warn_of_retry(view, command));
  proto::RetryReply::Item out;
  out.set_id(x.ids(0));
  *out.mutable_shown() = preview.to_shown();
  return out;
}

} // namespace coppice
