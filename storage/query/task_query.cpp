// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/task_query.hpp"

#include "runtime/lease/cause.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "storage/query/approvals.hpp"
#include "storage/query/cause_query.hpp"
#include "storage/query/gang_query.hpp"
#include "storage/query/late_pieces.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/query/task_assembly.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns the date of a state time close to the present.
int64_t to_date(const table_view& view, int64_t state_ms) {
  auto now = get_time(view);
  return state_ms + now.date_ms - now.state_ms;
}

/// Describes the current attempt of a leased task.
proto::Attempt open_attempt(const table_view& view, const proto::TaskRow& row) {
  proto::Attempt x;
  x.set_number(row.attempt());
  if (auto node = get_node(view, row.node()))
    x.set_node(node->name());
  x.set_incarnation(row.incarnation());
  x.set_leased_ms(to_date(view, row.leased_ms()));
  // The round of a job or run is leased to the group itself.
  x.set_outcome(row.has_job() ? proto::RUNNING : proto::LEASED);
  x.set_ram_bytes(row.ram_bytes());
  return x;
}

void copy_row(const table_view& view, const proto::TaskRow& row,
              proto::Task& out) {
  out.set_state(row.state());
  out.set_reason(row.reason());
  out.set_attempt(row.attempt());
  out.set_tries(row.tries());
  out.set_submitted_ms(row.submitted_ms() + row.submitted_shift_ms());
  out.set_changed_ms(row.changed_ms() + row.changed_shift_ms());
  // A task also counts as paused if a job or run that contains it is paused.
  out.set_paused(row.paused()
                 || (row.due_ms() == never_due_ms && !row.has_dependencies()));
  out.set_paused_with_parent(out.paused() && !row.paused());
  if (row.has_dependencies() && row.state() == proto::WAITING)
    out.set_reason(proto::DEPENDENCIES);
  out.set_queued(row.job().queued_ms() != 0);
  // Uses the stored offset from state time to the date. The current offset
  // would shift the result after each outage.
  if (row.leased_ms() != 0 && !out.queued() && row.reason() != proto::REUSED)
    out.set_began_ms(row.leased_ms()
                     + (row.leased_ms() == row.submitted_ms()
                          ? row.submitted_shift_ms()
                          : row.changed_shift_ms()));
  if (row.due_ms() != 0 && row.due_ms() != never_due_ms && !out.paused())
    out.set_due_ms(to_date(view, row.due_ms()));
  out.set_cancel_requested(row.cancel_requested());
  out.set_owner(row.owner());
  out.set_piece_name(row.piece_name());
  *out.mutable_actions() = row.actions();
}

std::string count_text(uint32_t n, const char* what) {
  return n == 0 ? "" : ", " + std::to_string(n) + what;
}

std::string parts_text(const proto::JobRow& job, const proto::Pieces& parts) {
  return std::to_string(job.succeeded()) + " of " + std::to_string(job.pieces())
         + (job.flow() ? " jobs, " : " pieces, ") + std::to_string(job.leased())
         + " running, " + std::to_string(job.failed()) + " failed"
         + count_text(parts.skipped(), " skipped")
         + count_text(parts.reused(), " reused");
}

/// Adds the progress of a distributed job or a run.
void add_parts(const table_view& view, const task_id& id,
               const proto::TaskRow& row, proto::Task& out) {
  out.set_warning(row.warning());
  auto& job = row.job();
  if (job.has_turns() && is_skipped_as_whole(view, id, row))
    return;
  auto& parts = *(job.flow() ? out.mutable_jobs() : out.mutable_pieces());
  parts.set_count(job.pieces());
  parts.set_running(job.leased());
  parts.set_succeeded(job.succeeded());
  parts.set_failed(job.failed());
  parts.set_skipped(job.skipped() + job.blocked());
  parts.set_reused(job.reused());
  if (job.has_turns())
    parts.set_undecided(job.pieces() - std::min(job.begun(), job.pieces()));
  parts.set_first(to_string(parts_of(id, row).first));
  if (row.state() == proto::WAITING)
    return;
  auto& progress = *out.mutable_progress();
  auto ended = job.succeeded() + job.failed() + parts.skipped();
  progress.set_percent(100.0 * ended / std::max(job.pieces(), 1u));
  if (has_ended(row.state()))
    return;
  // A job or run is leased to the group itself, so LEASED means running.
  out.set_state(proto::RUNNING);
  progress.set_message(out.queued() ? "waits for other runs"
                       : out.unapproved().empty()
                         ? parts_text(job, parts)
                         : "waits for approval of "
                             + join(out.unapproved(), ", "));
  progress.set_changed_ms(get_time(view).date_ms);
}

void add_gang(const task_id& id, const proto::TaskRow& row, proto::Task& out) {
  out.mutable_gang()->set_nodes(row.gang().nodes());
  if (row.gang().rows() > 0)
    out.mutable_gang()->set_first(to_string(parts_of(id, row).first));
  // No report says so, because rank 0 has ended.
  if (row.gang().has_own_end())
    out.set_state(proto::RUNNING);
}

void add_origin(const table_view& view, const task_id& id,
                const proto::TaskRow& row, proto::Task& out) {
  auto origin = origin_of(view, id, row);
  auto key = to_attempt_key(origin.task(), origin.attempt());
  out.set_reused_from(to_string(key.task));
  if (get_attempt(view, key.task, key.attempt))
    out.set_reused_attempt(key.attempt);
}

/// Adds the outcome of the latest attempt, or where it runs.
void add_latest(const table_view& view, const task_id& id,
                const proto::TaskRow& row, proto::Task& out) {
  if (row.attempt() == 0 || row.state() == proto::SKIPPED)
    return;
  // Progress with which the next attempt will start, or the current one did.
  auto is_active
    = row.state() == proto::LEASED || row.state() == proto::WAITING;
  if (auto head = is_active ? get_checkpoint(view, id) : std::nullopt)
    *out.mutable_progress() = head->progress();
  if (row.state() == proto::LEASED) {
    if (auto node = get_node(view, row.node()))
      out.set_node(node->name());
    return;
  }
  auto last = get_attempt(view, id, row.attempt());
  if (!last)
    return;
  // A job that was cancelled before its rerun has done nothing in this round.
  if (row.state() == proto::CANCELLED && last->outcome() == proto::SUCCEEDED
      && last->ended_ms() < out.changed_ms())
    return out.clear_began_ms();
  if (!is_active)
    *out.mutable_progress() = last->progress();
  if (row.cancel_requested() && last->ended_ms() < out.changed_ms())
    out.set_ran_until_ms(last->ended_ms());
  if (last->has_error())
    *out.mutable_error() = last->error();
  out.set_exit_status(last->exit_status());
  out.set_result(last->result());
  out.set_result_lost(last->result_lost());
  out.set_checkpoint_refused(last->checkpoint_refused());
  out.set_warning(row.warning().empty() ? last->warning() : row.warning());
}

/// Adds what the pieces of a distributed job have used.
void add_usage(const table_view& view, const task_id& id,
               const proto::TaskRow& row, proto::Pieces& out) {
  constexpr uint64_t max_usage_samples = 500;
  if (!row.job().has_largest())
    return;
  *out.mutable_largest() = row.job().largest();
  uint64_t begun = row.job().begun();
  // Sample only pieces that have started: the waiting ones come last, and may
  // be the majority.
  auto reached = std::max<uint64_t>(
    begun - std::min<uint64_t>(begun, row.job().waiting()), 1);
  auto samples = std::min(reached, max_usage_samples);
  std::vector<uint64_t> peaks;
  std::vector<uint64_t> times;
  for (uint64_t i = 0; i < samples; ++i) {
    auto piece
      = parts_of(id, row).at(static_cast<uint32_t>(i * reached / samples));
    auto part = get_task(view, piece);
    auto last = part ? get_attempt(view, piece, part->attempt()) : std::nullopt;
    if (last && last->peak_memory_bytes() > 0) {
      peaks.push_back(last->peak_memory_bytes());
      times.push_back(last->cpu_ms());
    }
  }
  if (peaks.empty())
    return;
  std::ranges::sort(peaks);
  std::ranges::sort(times);
  out.mutable_median()->set_peak_memory_bytes(peaks[peaks.size() / 2]);
  out.mutable_median()->set_cpu_ms(times[times.size() / 2]);
}

/// Adds the changes of a task, and those of the distributed job of a piece.
void add_changes(const table_view& view, const task_id& id,
                 const proto::TaskRow& row, proto::Task& out) {
  auto& all = *out.mutable_actions();
  auto own = get_change(view, id);
  all.MergeFrom(own.history());
  all.MergeFrom(own.accesses());
  auto of_job
    = is_piece(row) ? get_change(view, job_of(id, row)) : proto::ChangeRow{};
  for (auto& x : of_job.history())
    if (row.state() != proto::SUCCEEDED || x.at_ms() <= out.changed_ms())
      *all.Add() = x;
  // A retry with options changes the task first.
  auto order = [](auto& x) {
    return std::pair{x.at_ms(), x.kind() != proto::TaskAction::CHANGED};
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](auto& x, auto& y) { return order(x) < order(y); });
}

void add_dependencies(const table_view& view, const task_id& id,
                      proto::Task& out) {
  for (auto& edge : get_dependencies(view, id)) {
    auto& x = *out.add_dependencies();
    x.set_id(to_string(edge.awaited));
    x.set_needs(edge.needs);
    if (auto row = get_task(view, edge.awaited))
      x.set_state(row->state() == proto::LEASED ? proto::RUNNING
                  : is_due_again(*row)          ? proto::WAITING
                                                : row->state());
  }
}

/// Shows a part that is held back as waiting for the dependencies of its job or
/// run, and as paused only if a user has paused it.
void add_inherited_dependencies(const table_view& view, task_id id,
                                proto::TaskRow row, proto::Task& out) {
  auto is_paused = row.paused();
  while (auto above = get_parent(view, id, row)) {
    id = job_of(id, row);
    row = std::move(*above);
    is_paused = is_paused || row.paused();
  }
  if (!holds_parts_back(row))
    return;
  out.set_paused(is_paused);
  out.set_paused_with_parent(is_paused && out.paused_with_parent());
  if (out.reason() != proto::NEEDS_APPROVAL)
    out.set_reason(proto::DEPENDENCIES);
  add_dependencies(view, id, out);
}

/// Warns if the outputs were changed after the successful attempt had begun.
void warn_of_old_outputs(proto::Task& x) {
  if (x.state() != proto::SUCCEEDED || x.has_pieces() || x.attempts().empty())
    return;
  for (auto& y : x.actions())
    if (y.at_ms() > x.attempts().rbegin()->leased_ms()
        && describes_option(y.what(), "output"))
      return x.set_warning(
        "its attempt began before the outputs were changed, and stored the old "
        "ones; 'coppice get "
        + x.id() + " --attempt=last' finds other files");
}

std::string describe_node_rule(const table_view& view, const task_id& id,
                               const proto::TaskRow& row) {
  auto& x = row.node_rule();
  if (x.managers() != proto::NodeRule::ANY_MANAGER)
    return std::string{"its function has crashed a node, so it "}
           + (x.managers() == proto::NodeRule::NO_MANAGER
                ? "waits for a worker that is not a manager"
                : "runs on a manager only while all managers are up");
  auto node = get_node(view, x.node()).value_or(proto::NodeRow{}).name();
  if (x.is_wanted())
    return "it waits for node " + node
           + ", which has the files of its last attempt";
  const std::chrono::milliseconds left{x.until_ms() - get_time(view).state_ms};
  auto last = get_attempt(view, id, row.attempt()).value_or(proto::Attempt{});
  last.clear_node();
  return "it has failed only on " + node
         + ", so it keeps its last try for another node, for at most "
         + format_duration(std::chrono::ceil<std::chrono::minutes>(
           std::max(left, std::chrono::milliseconds(1))))
         + "; the last error: "
         + cause_in_attempt({}, last, describe_failure(last)).text();
}

/// Returns whether a job of a run may still decide on its pieces.
bool gives_turns(const table_view& view, const task_id& id,
                 const proto::TaskRow& job) {
  if (!has_ended(job.state()) || job.wish() == proto::NO_WISH)
    return !has_ended(job.state());
  auto run = get_task(view, outermost_of(view, id));
  return run && !has_ended(run->state());
}

void add_cause(proto::Cause x, proto::Task& out) {
  out.set_cause(std::move(*x.mutable_text()));
  out.set_cause_id(std::move(*x.mutable_id()));
  out.set_cause_path(std::move(*x.mutable_path()));
}

} // namespace

proto::Task assemble(const table_view& view, const task_id& id,
                     const proto::TaskRow& row) {
  proto::Task out;
  out.set_id(to_string(id));
  if (auto product = get_product(view, id.product))
    out.set_product(product->name());
  if (auto task_class = get_class(view, row.task_class()))
    out.set_kind(task_class->kind());
  copy_row(view, row, out);
  add_latest(view, id, row, out);
  if (row.state() == proto::SUCCEEDED && row.reason() == proto::REUSED)
    add_origin(view, id, row, out);
  if (row.has_node_rule() && row.state() == proto::WAITING)
    out.set_node_wait(describe_node_rule(view, id, row));
  if (has_ended(row.state()) && row.state() != proto::SUCCEEDED)
    add_cause(find_cause(view, id, row), out);
  if (row.in_run() || row.job().flow())
    add_approvals(view, id, row, out);
  if (row.has_job())
    add_parts(view, id, row, out);
  else if (row.has_gang())
    add_gang(id, row, out);
  if (row.rank() > 0)
    out.set_rank(row.rank());
  if (row.parent() == 0)
    return out;
  auto parent = job_of(id, row);
  out.set_parent(to_string(parent));
  auto job = is_piece(row) ? get_parent(view, id, row) : std::nullopt;
  if (!job)
    return out;
  out.set_piece(
    static_cast<uint32_t>(id.sequence - parts_of(parent, *job).first.sequence));
  if (row.wish() != proto::NO_WISH && gives_turns(view, parent, *job))
    show_as_waiting(out);
  return out;
}

void show_as_waiting(proto::Task& out) {
  out.set_state(proto::WAITING);
  out.set_reason(proto::AFTER_OTHERS);
  out.clear_error();
  out.clear_cause();
  out.clear_cause_id();
  out.clear_cause_path();
  out.clear_result();
  out.clear_result_lost();
  out.clear_progress();
  out.clear_reused_from();
  out.clear_reused_attempt();
}

void name_work(const table_view& view, const task_id& id, spec_reader& specs,
               proto::Task& out) {
  if (proto::TaskLease piece; out.has_piece()) {
    specs.describe_piece(view, id, piece);
    out.set_item(piece.item());
  }
  if (auto spec = get_spec(view, id)) {
    out.set_name(peek_name(*spec));
    out.set_command(peek_command(*spec));
  } else if (auto piece = specs.read(view, id)) {
    out.set_name(piece->name());
    out.set_command(peek_command(piece->SerializeAsString()));
  }
}

int64_t submit_date(const table_view& view, const task_id& id) {
  auto row = get_task(view, outermost_of(view, id));
  return row ? std::min(row->submitted_ms() + row->submitted_shift_ms(),
                        to_date(view, row->submitted_ms()))
             : 0;
}

int64_t removal_date(const table_view& view, const task_id& id,
                     const history_limits& limits) {
  auto row = get_task(view, outermost_of(view, id));
  if (!row || !has_ended(row->state()))
    return 0;
  return to_date(view,
                 row->changed_ms() + limits.keep_for(id.product, *row).count());
}

result<proto::Task> read_task(const table_view& view, const task_id& id,
                              bool full) {
  run_memo memo;
  return read_task(view, id, full, memo);
}

result<proto::Task> read_task(const table_view& view, const task_id& id,
                              bool full, run_memo& memo) {
  auto row = get_task(view, id);
  if (!row) {
    if (auto job = run_jobs::find_unreached(view, id, memo))
      return std::move(*job);
    if (auto piece = find_late_piece(view, id))
      return describe_late_piece(view, id, *piece);
    return no_such_task(id);
  }
  auto out = assemble(view, id, *row);
  if (row->in_run())
    run_jobs::describe(view, id, *row, memo, out);
  if (row->has_dependencies() && !has_ended(row->state()))
    add_dependencies(view, id, out);
  else if (row->parent() != 0 && row->due_ms() == never_due_ms)
    add_inherited_dependencies(view, id, *row, out);
  spec_reader specs;
  if (!full) {
    if (out.name().empty())
      name_work(view, id, specs, out);
    return out;
  }
  if (auto spec = specs.read(view, id)) {
    out.set_name(spec->name());
    *out.mutable_spec() = hide_private_env(std::move(*spec));
  }
  *out.mutable_actions() = actions_on(view, id, *row);
  add_changes(view, id, *row, out);
  if (out.has_pieces())
    add_usage(view, id, *row, *out.mutable_pieces());
  for (auto& attempt : get_attempts(view, id)) {
    if (auto cause = attempt.outcome() == proto::CANCELLED
                       ? std::nullopt
                       : cause_in_gang(view, id, *row, attempt))
      *attempt.mutable_cause() = std::move(*cause);
    // Keeps the reply small; a `LogRequest` still reads that output.
    if (attempt.has_output() && row->attempt() - attempt.number() >= 10)
      attempt.mutable_output()->clear_data();
    *out.add_attempts() = std::move(attempt);
  }
  warn_of_old_outputs(out);
  if (row->state() == proto::LEASED && !row->gang().has_own_end())
    *out.add_attempts() = open_attempt(view, *row);
  if (out.has_gang())
    add_ranks(view, id, *row, *out.mutable_gang());
  if (auto head = get_checkpoint(view, id)) {
    auto& saved = *out.mutable_checkpoint();
    saved.set_size_bytes(head->size());
    saved.set_saved_ms(head->saved_ms());
    saved.set_attempt(head->attempt());
  }
  return out;
}

} // namespace coppice
