// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_retries.hpp"

#include "planning/runs/changed_jobs.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace coppice {

namespace {

struct outer_run {
  task_id id;
  proto::TaskRow row;
};

/// Returns the outermost run that a task belongs to, which may be itself.
std::optional<outer_run> find_outer_run(const table_view& view, task_id id) {
  auto row = get_task(view, id);
  if (!row)
    return std::nullopt;
  while (auto above = get_parent(view, id, *row)) {
    id = job_of(id, *row);
    row = std::move(above);
  }
  if (!row->job().flow())
    return std::nullopt;
  return outer_run{id, std::move(*row)};
}

error not_a_run(const task_id& id) {
  return {ec::not_found, "task " + to_string(id) + " is not a run of a flow"};
}

void set_retried_id(const task_id& id, proto::TaskRef& x) {
  x.set_product(id.product);
  x.set_binding(id.binding);
  x.set_sequence(id.sequence);
}

/// Returns the piece that *path* names as JOB/PIECE.
result<task_id> find_named_piece(const table_view& view, const task_id& job,
                                 const std::string& path) {
  auto slash = path.find('/');
  auto row = get_task(view, job);
  auto name = path.substr(slash + 1);
  if (row && row->job().has_turns()) {
    if (auto piece = find_piece_by_path(view, job, *row, name))
      return *piece;
    return no_such_piece(to_string(job), row->state(),
                         row->job().pieces() - row->job().begun(), name);
  }
  if (!row || (!row->has_job() && row->attempt() == 0))
    return error{ec::not_found,
                 "job " + path.substr(0, slash) + " has not started"};
  auto number = parse_number<uint32_t>(name);
  if (!number || row->job().flow())
    return error{ec::invalid_argument,
                 in_quotes(path)
                   + " is not JOB/PIECE; for a piece in a nested flow, use "
                     "'coppice retry --fresh' with its whole path"};
  if (!row->has_job() || *number >= row->job().pieces())
    return error{ec::not_found, "job " + path.substr(0, slash)
                                  + " has no piece " + std::to_string(*number)};
  return parts_of(job, *row).at(*number);
}

/// Turns BRANCH into ONLY_THESE. Jobs that have yet to start follow anyway.
result<> expand_branch(const table_view& view, const task_id& run,
                       const proto::TaskRow& row, proto::RetryCommand& out) {
  auto spec = spec_reader{}.read(view, run);
  if (!spec || out.jobs().empty() || !out.pieces().empty())
    return error{ec::invalid_argument, "a branch begins with a whole job"};
  auto& flow = spec->flow().flow();
  for (auto place : jobs_to_rerun(flow, proto::RetryCommand{out})) {
    auto job = get_task(view, parts_of(run, row).at(place));
    if (job && job->state() == proto::LEASED)
      return error{ec::conflict, "job "
                                   + flow.jobs(static_cast<int>(place)).name()
                                   + " is running; wait for it, or cancel it"};
    if (job && has_ended(job->state()) && job->reason() != proto::LEFT_OUT
        && !std::ranges::contains(out.jobs(), place))
      out.add_jobs(place);
  }
  out.set_how(proto::ONLY_THESE);
  return ok();
}

/// Adds the jobs and pieces that a request names.
result<> add_named_jobs(const table_view& view, const task_id& run,
                        const auto& request, proto::RetryCommand& out) {
  if (request.jobs().empty())
    return ok();
  auto row = get_task(view, run);
  auto jobs = row ? run_jobs::read(view, run, *row) : std::nullopt;
  if (!jobs)
    return not_a_run(run);
  out.set_how(request.how());
  for (auto& job : request.jobs()) {
    auto names_piece
      = job.find('/') != std::string::npos && request.how() != proto::LEAVE_OUT;
    auto place = COPPICE_TRY(
      jobs->find(names_piece ? job.substr(0, job.find('/')) : job));
    if (!names_piece) {
      out.add_jobs(place);
      continue;
    }
    auto piece
      = COPPICE_TRY(find_named_piece(view, parts_of(run, *row).at(place), job));
    set_retried_id(piece, *out.add_pieces());
  }
  return out.how() == proto::BRANCH ? expand_branch(view, run, *row, out)
                                    : ok();
}

/// Returns the row of a run that may get another definition.
result<proto::TaskRow> find_renewable(const table_view& view,
                                      const task_id& id) {
  auto run = find_outer_run(view, id);
  if (!run)
    return error{ec::invalid_argument,
                 not_a_run(id).message + "; retry it without --latest"};
  if (run->id != id)
    return error{ec::invalid_argument,
                 "task " + to_string(id)
                   + " is part of a run; use --latest with "
                   + to_string(run->id)};
  // The run's active jobs would continue with the old definition.
  if (!has_ended(run->row.state()))
    return error{ec::conflict, "run " + to_string(id)
                                 + " has not ended; wait for it, or cancel it"};
  return std::move(run->row);
}

} // namespace

std::set<uint32_t> jobs_to_rerun(const proto::Flow& flow,
                                 const proto::RetryCommand& x) {
  std::set<uint32_t> out{x.jobs().begin(), x.jobs().end()};
  auto plan = order_jobs(flow);
  if (!plan || x.how() == proto::ONLY_THESE)
    return out;
  auto is_rerun = [&](uint32_t job) { return out.contains(job); };
  for (auto& job : plan.value().jobs)
    if (*out.begin() < job.leading || std::ranges::any_of(job.after, is_rerun))
      out.insert(static_cast<uint32_t>(job.place));
  return out;
}

result<proto::RetryCommand> plan_retry(const table_view& view,
                                       const proto::RetryRequest& x) {
  if (x.jobs_size() > 0 && x.ids_size() != 1)
    return error{ec::invalid_argument,
                 "jobs can only be named for a single run"};
  if (x.jobs_size() > 0 && x.fresh())
    return error{ec::invalid_argument,
                 "to retry a job without its checkpoint, name it as RUN/JOB"};
  proto::RetryCommand out;
  out.set_fresh(x.fresh());
  out.set_takes_back_idle(true);
  for (auto& text : x.ids()) {
    auto id = COPPICE_TRY(parse_task_id(text));
    set_retried_id(id, *out.add_ids());
    COPPICE_TRY(add_named_jobs(view, id, x, out));
  }
  return out;
}

result<proto::RetryCommand> plan_retry(const table_view& view,
                                       const proto::RetryLatestRequest& x,
                                       size_t max_payload) {
  auto id = COPPICE_TRY(parse_task_id(x.id()));
  auto old = spec_reader{}.read(view, id);
  if (!old)
    return no_such_task(id);
  auto row = COPPICE_TRY(find_renewable(view, id));
  auto refuse = [&x](const std::string& why) {
    return error{ec::conflict,
                 "run " + x.id() + " cannot use the latest definition: " + why};
  };
  auto spec = renew_run(*old, x.definitions());
  if (!spec)
    return refuse(spec.error().message);
  if (spec.value().ByteSizeLong() > max_payload)
    return refuse("it is larger than task.max_payload allows");
  proto::RetryCommand out;
  set_retried_id(id, *out.add_ids());
  out.set_round(row.attempt());
  out.set_keeps_progress(x.keep_progress());
  out.set_spec(spec.value().SerializeAsString());
  COPPICE_TRY(add_named_jobs(view, id, x, out));
  if (auto okay
      = review_changed_jobs(view, x, {*old, spec.value()}, max_payload, out);
      !okay)
    return refuse(okay.error().message);
  return out;
}

void add_origins(const table_view& view, proto::RetryReply& out) {
  std::map<task_id, proto::RunOrigin> known;
  for (auto& item : *out.mutable_items()) {
    auto id = parse_task_id(item.id());
    auto run = id && !item.has_error() ? find_outer_run(view, id.value())
                                       : std::nullopt;
    if (!run)
      continue;
    auto [origin, is_new] = known.try_emplace(run->id);
    if (auto spec = is_new ? spec_reader{}.read(view, run->id) : std::nullopt;
        spec && !spec->flow().is_from_file()) {
      origin->second.set_run(to_string(run->id));
      origin->second.set_flow(spec->flow().flow().name());
      origin->second.set_digest(digest_of(spec->flow()));
    }
    if (!origin->second.flow().empty())
      *item.mutable_origin() = origin->second;
  }
}

bool is_outdated(const table_view& view, const task_id& job,
                 const std::string& spec) {
  auto run = find_outer_run(view, job);
  if (!run || run->row.job().renewed() == 0)
    return false;
  return has_other_work(view, job, spec);
}

bool has_other_work(const table_view& view, const task_id& job,
                    const std::string& spec) {
  auto before = spec_reader{}.read(view, job);
  proto::TaskSpec now;
  if (!before || !parse_message(now, spec))
    return true;
  auto run = find_outer_run(view, job);
  if (run
      && (run->row.job().keeps_progress()
          || std::ranges::binary_search(run->row.job().kept_jobs(),
                                        job.sequence)))
    return !has_same_shape(*before, now);
  return !may_keep_progress(std::move(*before), std::move(now));
}

} // namespace coppice
