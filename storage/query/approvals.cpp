// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/approvals.hpp"

#include "runtime/spec/spec_check.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/strings.hpp"
#include "storage/rows/approval_rows.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <map>

namespace coppice {

namespace {

/// Limits the jobs that are named for one run, and for one product.
constexpr size_t max_named_approvals = 5;

std::vector<task_id> all_approvals(const table_view& view) {
  return get_listed(view, task_list::approvals, {},
                    {UINT32_MAX, UINT32_MAX, UINT64_MAX}, SIZE_MAX);
}

std::string name_of_job(const table_view& view, const task_id& id) {
  return peek_name(get_spec(view, id).value_or(""));
}

/// Returns RUN/JOB, or RUN/JOB/JOB for a job of a nested run.
std::string path_of_job(const table_view& view, const task_id& id) {
  auto row = get_task(view, id);
  return row && row->in_run()
           ? path_of_job(view, job_of(id, *row)) + '/' + name_of_job(view, id)
           : to_string(id);
}

void add_unapproved(const table_view& view, const id_range& jobs,
                    const std::string& path, proto::Task& out) {
  auto listed = [&](task_list where, size_t limit) {
    return get_listed(view, where, jobs.before(), jobs.last(), limit);
  };
  for (auto& id : listed(task_list::approvals, max_named_approvals))
    if (std::cmp_less(out.unapproved_size(), max_named_approvals))
      out.add_unapproved(path + name_of_job(view, id));
  for (auto& id : listed(task_list::runs, SIZE_MAX))
    if (auto row = get_task(view, id))
      add_unapproved(view, parts_of(id, *row),
                     path + name_of_job(view, id) + '/', out);
}

result<> check_approver(const auto& approvers, const std::string& job,
                        const proto::Request& x) {
  auto caller = owner_named_by(x.by());
  if (approvers.empty() || x.role() == proto::ADMIN
      || std::ranges::contains(approvers, bare_owner(caller)))
    return ok();
  return error{ec::forbidden, "only " + join(approvers, ", ")
                                + " or an admin may decide on " + job};
}

result<> check_skips(const table_view& view, const std::string& run,
                     const auto& request, const proto::Request& x) {
  auto id = parse_task_id(run);
  auto spec = id && request.how() == proto::LEAVE_OUT
                ? spec_reader{}.read(view, id.value())
                : std::nullopt;
  if (spec)
    for (auto& job : spec->flow().flow().jobs())
      if (std::ranges::contains(request.jobs(), job.name()))
        COPPICE_TRY(check_approver(job.approvers(), job.name(), x));
  return ok();
}

} // namespace

void add_approvals(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, proto::Task& out) {
  if (row.job().flow() && row.state() == proto::LEASED)
    add_unapproved(view, parts_of(id, row), "", out);
  if (!awaits_approval(row))
    return;
  *out.mutable_approval()->mutable_approvers() = row.approval().approvers();
  if (auto now = get_time(view); row.approval().due_ms() > 0)
    out.mutable_approval()->set_deadline_ms(row.approval().due_ms()
                                            + now.date_ms - now.state_ms);
}

void note_approvals(const table_view& view, proto::CountsReply& out) {
  std::map<uint32_t, std::vector<task_id>> by_product;
  for (auto& id : all_approvals(view))
    by_product[id.product].push_back(id);
  for (auto& [number, ids] : by_product) {
    auto product
      = get_product(view, number).value_or(proto::ProductRow{}).name();
    for (auto& id : ids | std::views::take(max_named_approvals)) {
      auto row = get_task(view, id).value_or(proto::TaskRow{});
      auto path = path_of_job(view, id);
      auto& x = *out.add_concerns();
      x.set_weight(proto::Concern::NOTICE);
      x.set_since_ms(row.changed_ms() + row.changed_shift_ms());
      x.set_text(path + " of " + product + '/'
                 + name_of_job(view, outermost_of(view, id))
                 + " waits for approval"
                 + (row.approval().approvers().empty()
                      ? ""
                      : " by " + join(row.approval().approvers(), " or ")));
      x.set_hint("coppice approve " + path);
      x.set_about("/v1/tasks/" + to_string(job_of(id, row)));
      x.set_product(product);
    }
    if (ids.size() > max_named_approvals)
      *out.mutable_concerns()->rbegin()->mutable_text()
        += ", like " + std::to_string(ids.size() - max_named_approvals)
           + " more jobs of its product";
  }
}

std::vector<task_id> find_overdue_approvals(const table_view& view,
                                            int64_t state_ms) {
  auto out = all_approvals(view);
  std::erase_if(out, [&](auto& id) {
    auto row = get_task(view, id);
    return !row || !is_approval_overdue(*row, state_ms);
  });
  return out;
}

result<> check_open_to_changes(const table_view& view, task_id id,
                               proto::TaskRow row) {
  while (row.approval().approvers().empty() || awaits_approval(row)
         || row.reason() == proto::AFTER_OTHERS || has_ended(row.state())) {
    auto parent = get_parent(view, id, row);
    if (!parent)
      return ok();
    id = job_of(id, row);
    row = std::move(*parent);
  }
  return error{ec::conflict, path_of_job(view, id)
                               + " has been approved as it is; cancel it "
                                 "first, and its retry asks again"};
}

result<> check_approvers(const table_view& view, const proto::Request& x) {
  if (x.has_retry_latest())
    return check_skips(view, x.retry_latest().id(), x.retry_latest(), x);
  if (x.retry().ids_size() == 1)
    return check_skips(view, x.retry().ids(0), x.retry(), x);
  if (!x.hold().resume() && x.hold().decision() == proto::TaskAction::UNKNOWN)
    return ok();
  for (auto& text : x.hold().ids())
    if (auto id = parse_task_id(text))
      if (auto row = get_task(view, id.value()); row && awaits_approval(*row))
        COPPICE_TRY(check_approver(row->approval().approvers(),
                                   name_of_job(view, id.value()), x));
  return ok();
}

} // namespace coppice
