// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/run_jobs.hpp"

#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"
#include "storage/query/newest_walk.hpp"
#include "storage/query/task_assembly.hpp"
#include "storage/rows/spec_reader.hpp"

#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Maximum number of ids listed in place of "*", over all jobs of a run.
constexpr size_t max_star_ids = 4'000'000;

} // namespace

std::optional<run_jobs> run_jobs::read(const table_view& view,
                                       const task_id& run,
                                       const proto::TaskRow& row) {
  auto spec = spec_reader{}.read(view, run);
  if (!spec || !spec->has_flow())
    return std::nullopt;
  run_jobs out;
  out.ids_ = parts_of(run, row);
  out.flow_ = std::move(*spec->mutable_flow()->mutable_flow());
  auto plan = order_jobs(out.flow_);
  if (!plan)
    return std::nullopt;
  out.plan_ = std::move(plan.value());
  return out;
}

void run_jobs::reopen(const proto::TaskRow& run, const proto::TaskRow& row,
                      proto::Task& out) {
  auto is_well = row.state() == proto::SUCCEEDED
                 || row.reason() == proto::NOT_NEEDED
                 || row.reason() == proto::LEFT_OUT;
  auto is_wanted
    = row.wish() != proto::NO_WISH || (!is_well && !run.job().only());
  if (run.state() == proto::LEASED && row.round() != run.attempt()
      && has_ended(row.state()) && is_wanted)
    show_as_waiting(out);
}

void run_jobs::describe(const table_view& view, const task_id& id,
                        const proto::TaskRow& row, run_memo& memo,
                        proto::Task& out) {
  auto parent = get_parent(view, id, row);
  if (!parent)
    return;
  reopen(*parent, row, out);
  if (auto* jobs = memo.read(view, job_of(id, row), *parent))
    jobs->describe(
      static_cast<uint32_t>(id.sequence - jobs->ids_.first.sequence), out);
}

void run_jobs::describe(uint32_t place, proto::Task& out) const {
  if (place >= plan_.jobs.size())
    return;
  auto& job = flow_.jobs(static_cast<int>(place));
  out.set_name(job.name());
  out.set_run_if(job.run_if());
  auto leading = plan_.jobs[place].leading;
  if (leading * (plan_.jobs.size() - leading) > max_star_ids)
    out.add_after("*");
  else
    for (uint32_t before = 0; before < leading; ++before)
      out.add_after(to_string(ids_.at(before)));
  for (auto before : plan_.jobs[place].after)
    out.add_after(to_string(ids_.at(before)));
  if (out.kind().empty())
    out.set_kind(job.flow().empty() ? job.task().kind() : "flow");
}

result<uint32_t> run_jobs::find(const std::string& name) const {
  std::vector<std::string> names;
  for (auto& job : flow_.jobs()) {
    if (job.name() == name)
      return static_cast<uint32_t>(names.size());
    names.push_back(job.name());
  }
  auto meant = nearest(name, names);
  return error{
    ec::not_found,
    flow_.name() + " has no job " + in_quotes(name)
      + (meant.empty() ? "" : "; did you mean " + in_quotes(meant) + "?")};
}

proto::Task run_jobs::unreached(const proto::TaskRow& run) {
  proto::Task out;
  out.set_owner(run.owner());
  auto is_over = has_ended(run.state());
  out.set_state(is_over ? proto::SKIPPED : proto::WAITING);
  auto why = run.state() == proto::SKIPPED || run.state() == proto::TIMED_OUT
               ? run.reason()
               : proto::CANCEL_REQUESTED;
  out.set_reason(is_over ? why : proto::AFTER_OTHERS);
  return out;
}

std::optional<proto::Task> run_jobs::find_unreached(const table_view& view,
                                                    const task_id& id,
                                                    run_memo& memo) {
  // The row before it is the run or another of its jobs.
  auto before = task_source{view}.last_before(id);
  if (!before)
    return std::nullopt;
  auto& [where, found] = *before;
  auto is_run = found.job().flow() && parts_of(where.id, found).contains(id);
  auto run = is_run ? where.id : job_of(where.id, found);
  auto row = is_run ? std::optional{found} : get_parent(view, where.id, found);
  if (!row || !row->job().flow() || !parts_of(run, *row).contains(id))
    return std::nullopt;
  auto* jobs = memo.read(view, run, *row);
  if (!jobs)
    return std::nullopt;
  auto out = unreached(*row);
  out.set_id(to_string(id));
  out.set_parent(to_string(run));
  if (auto product = get_product(view, id.product))
    out.set_product(product->name());
  jobs->describe(static_cast<uint32_t>(id.sequence - jobs->ids_.first.sequence),
                 out);
  return out;
}

const run_jobs* run_memo::read(const table_view& view, const task_id& run,
                               const proto::TaskRow& row) {
  if (run_ != run) {
    run_ = run;
    jobs_ = run_jobs::read(view, run, row);
  }
  return jobs_ ? &*jobs_ : nullptr;
}

} // namespace coppice
