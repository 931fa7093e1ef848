// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/rules.hpp"

#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/command_end.hpp"
#include "tests/simulation/gang_rules.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/trace.hpp"

#include <format>

namespace coppice::sim {

namespace {

/// Timers may be this much early or late, because actors are delayed.
constexpr auto timer_slack = 300ms;

duration notice_of(const user_record& user) {
  return to_milliseconds(user.spec.timeouts().warn_before());
}

bool is_given_up(proto::Reason why) {
  return why == proto::LEASE_EXPIRED || why == proto::NODE_GONE;
}

/// Returns the attempt that has started a process.
proto::Attempt attempt_of(const proto::Task& task, const execution& x) {
  proto::Attempt out;
  for (auto& y : task.attempts())
    if (y.number() == x.attempt)
      out = y;
  return out;
}

void check_success_counts(const user_record& user, const proto::Task& task,
                          const execution& x) {
  auto has_stopped_writer = std::ranges::any_of(user.executions, [&](auto& y) {
    return y.task == x.task && y.attempt == x.attempt && y.has_stopped_writer;
  });
  if (!x.has_succeeded || has_stopped_writer || user.has_intervened
      || !have_all_ranks_succeeded(user, task, x))
    return;
  auto why = attempt_of(task, x).reason();
  // Its assignment was taken for lost, and a later attempt has its result.
  if (why == proto::NEVER_STARTED && task.result() == std::to_string(x.number))
    return;
  if (why == proto::STALLED
      && program_plan::of(task.spec().exec().argv())
           .has(program_plan::reports_no_progress))
    return;
  // With restart files, any exit after the warning is a stop at the limit.
  // In a gang, the exit of one such rank decides for all.
  auto was_warned = std::ranges::any_of(user.executions, [&](auto& y) {
    return y.task == x.task && y.attempt == x.attempt && y.warned_at != never;
  });
  if (why == proto::ATTEMPT_TIMEOUT && was_warned
      && task.spec().exec().files().resume_size() > 0)
    return;
  // It has run past its limit, and its node could neither stop nor watch it.
  if (why == proto::ATTEMPT_TIMEOUT && x.has_ended_in_stall
      && x.ended_at - x.started_at > x.limits.min)
    return;
  // The deadline of a drain or a shutdown also ends the upload of outputs.
  if (task.spec().exec().has_files()
      && (why == proto::NODE_DRAINED || why == proto::NODE_STOPPED))
    return;
  require(why == proto::COMPLETED || is_given_up(why)
            || why == proto::TOTAL_TIMEOUT,
          3, user.number,
          fmt::format("process {} has succeeded, but its attempt ended with {}",
                      x.number, proto::Reason_Name(why)));
}

/// @param attempt An attempt that has started *x*, or has its result.
void check_version(const user_record& user, const execution& x,
                   uint32_t attempt) {
  for (auto& change : user.changes)
    require(
      x.version >= change.version
        || (change.attempts.contains(x.task)
            && attempt <= change.attempts.at(x.task)),
      4, user.number,
      fmt::format(
        "attempt {} of {} was leased after change {}, but has used process {}",
        attempt, x.task, change.version, x.number));
}

void check_result(const user_record& user, const proto::Task& task) {
  auto& x = user.executions.at(std::stoul(task.result()));
  require(x.task == task.id() && x.has_succeeded, 1, user.number,
          "the result of " + task.id() + " is not from a success");
  require(!x.has_lost_changes, 18, user.number,
          task.id()
            + " has succeeded without the changes of an earlier attempt");
  if (x.rows_bytes > 0 && x.first_step > 0)
    cover("case: rows from several attempts");
  if (x.has_stopped_writer) {
    require(accepts_stopped_writers(task.spec().exec()), 18, user.number,
            task.id() + " has succeeded, although its writer was stopped");
    cover("case: accepted outputs of a stopped writer");
  }
  check_version(user, x, task.attempt());
  if (task.has_gang())
    check_gang_result(user, task, x);
  if (x.attempt < task.attempt())
    cover("case: takeover");
  if (user.changes.empty() || x.version >= user.changes.back().version
      || task.id() != user.id)
    return;
  require(task.warning().find("before its last change") != std::string::npos, 4,
          user.number, "an outdated result has no warning");
  cover("case: outdated result");
}

/// A worker must not kill a command only to start it again.
void check_drop(const user_record& user, const proto::Task& task,
                const execution& x) {
  if (attempt_of(task, x).deciding_rank() != x.rank)
    return;
  // Nobody adopts a command with `endsWithNode`, so it ends with its executor.
  if (task.spec().exec().ends_with_node() && x.has_lost_executor)
    return;
  // A late assignment may be revoked while its command is being launched.
  auto has_worked = x.ended_at - x.started_at > 2 * timer_slack;
  require(!x.is_dropped || (!has_worked && !x.was_adopted)
            || attempt_of(task, x).reason() != proto::NODE_GONE,
          9, user.number, "a command has not survived the restart of its node");
  auto next = std::ranges::find_if(user.executions, [&](auto& y) {
    return y.task == x.task && y.attempt > x.attempt;
  });
  if (!x.is_dropped || !has_worked || user.has_intervened
      || next == user.executions.end() || !task.spec().pools().empty()
      || task.has_gang())
    return;
  auto has_other_cause = std::ranges::any_of(task.attempts(), [&](auto& y) {
    return y.number() >= x.attempt && y.number() <= next->attempt
           && (y.node() != x.node
               || (y.number() < next->attempt && y.reason() == proto::STALLED));
  });
  require(has_other_cause, 9, user.number,
          fmt::format("process {} was dropped, although its task stayed on {}",
                      x.number, x.node));
}

/// A failed command may have left its restart files in any state.
void check_failed_files(const user_record& user, const proto::Task& task,
                        const execution& x) {
  if (!x.has_own_failure || user.has_intervened || task.has_gang()
      || attempt_of(task, x).reason() != proto::ATTEMPT_FAILED)
    return;
  for (auto& y : task.attempts()) {
    require(y.continues() != x.attempt, 33, user.number,
            std::format("attempt {} has taken over the files of process {}",
                        y.number(), x.number));
    if (y.number() == x.attempt + 1 && y.node() == x.node
        && task.spec().exec().files().resume_size() > 0)
      cover("case: retry beside the files of a failure");
  }
}

/// Checks that *task* has started only after a success of the command *id*.
void check_order(const ledger& book, const user_record& user,
                 const proto::Task& task, const std::string& id) {
  auto first = std::ranges::find(user.executions, task.id(), &execution::task);
  auto is_command = false;
  for (auto& [number, other] : book.users)
    for (auto& x : other.executions) {
      is_command |= x.task == id;
      if (first == user.executions.end()
          || (x.task == id && x.has_succeeded
              && x.ended_at <= first->started_at))
        return;
    }
  require(!is_command, 10, user.number,
          task.id() + " has not waited for " + id);
}

void check_parts(const user_record& user, const proto::Task& job,
                 const std::vector<proto::Task>& tasks) {
  auto succeeded = std::ranges::count_if(tasks, [&](auto& x) {
    return x.parent() == job.id() && x.state() == proto::SUCCEEDED;
  });
  auto may_fail = job.spec().split().max_failed().empty() ? 0 : 1;
  require(succeeded == job.pieces().succeeded()
            && (job.state() != proto::SUCCEEDED
                || succeeded + may_fail >= job.pieces().count()),
          1, user.number, job.id() + " has miscounted its pieces");
}

} // namespace

void check_warning(const user_record& user, const execution& x) {
  require(x.warned_at == never || user.limits.min < user.limits.max, 5,
          user.number, "the warning is repeated");
}

void check_timeout(const user_record& user, const execution& x) {
  require(now() - x.started_at + timer_slack >= x.limits.min, 5, user.number,
          "the command is stopped before its limit");
  if (notice_of(user) > 0s)
    require(x.warned_at <= now() - notice_of(user) + timer_slack, 5,
            user.number, "the command is stopped without a timely warning");
}

void check_running_time(const user_record& user, const execution& x,
                        duration since) {
  if (x.limits.max == never)
    return;
  // A node that was frozen may have heard of the start only afterwards.
  auto due = std::max(std::max(x.started_at, since) + x.limits.max,
                      x.limits.confirmed_at + notice_of(user));
  if (now() > due + 4 * timer_slack)
    fail(5, user.number,
         fmt::format("process {} runs past its limit", x.number));
}

void record_attempts(const user_record& user,
                     const std::vector<proto::Task>& tasks) {
  for (auto& task : tasks) {
    record(user.number,
           fmt::format("{} is {}: {} {}", task.id(),
                       proto::TaskState_Name(task.state()),
                       proto::Reason_Name(task.reason()), task.warning()));
    for (auto& x : task.attempts()) {
      record(user.number,
             fmt::format("  attempt {} on {}: {} {}", x.number(), x.node(),
                         proto::Reason_Name(x.reason()), x.error().message()));
      cover("reason: " + proto::Reason_Name(x.reason()));
    }
  }
}

void check_tasks(const ledger& book, const user_record& user,
                 const std::vector<proto::Task>& tasks) {
  for (auto& task : tasks) {
    require(has_ended(task.state()), 1, user.number,
            task.id() + " has not ended");
    require(task.owner() == user.owner(), 1, user.number,
            task.id() + " belongs to '" + task.owner() + "'");
    auto successes = std::ranges::count(task.attempts(), proto::SUCCEEDED,
                                        &proto::Attempt::outcome);
    // The retry of a run may repeat its jobs.
    auto is_rerun = !user.rerun_piece.empty()
                    && (task.id() == user.rerun_piece || task.id() == user.id);
    require(successes <= 1 || is_rerun
              || (user.spec.has_flow() && user.has_intervened),
            1, user.number, task.id() + " has succeeded twice");
    if (task.has_pieces())
      check_parts(user, task, tasks);
    else if (task.kind() == "exec" && task.state() == proto::SUCCEEDED)
      check_result(user, task);
    else if (task.kind() == "exclusive" && task.state() == proto::SUCCEEDED)
      require(task.result() == "complete", 6, user.number,
              "an interrupted attempt has succeeded");
    for (auto& x : user.executions)
      if (x.task == task.id()) {
        check_success_counts(user, task, x);
        check_version(user, x, x.attempt);
        check_drop(user, task, x);
        check_failed_files(user, task, x);
      }
    auto is_job = user.spec.has_flow() && task.run_if() == proto::ALL_SUCCEEDED;
    for (auto& id : is_job ? task.after() : user.spec.after())
      check_order(book, user, task, id);
  }
}

} // namespace coppice::sim
