// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// When the restart files of a command are polled and saved.

#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/command_steps.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

constexpr auto poll_interval = 400ms;

/// The poll interval while a drain waits for the next write.
constexpr auto drain_poll_interval = 100ms;

constexpr auto write_report_interval = 5s;

std::string format_wait(std::chrono::nanoseconds x) {
  return format_duration(std::chrono::ceil<std::chrono::seconds>(x));
}

} // namespace

// -- while it runs ------------------------------------------------------------

void command_steps::check_restart_timers(command_step& step) {
  if (step.now
      >= std::min(check_fit_at_, write_wait_end_.value_or(time_point::max())))
    on_checkpoint_request(step);
  if (step.now >= poll_at_) {
    polled_at_ = step.now;
    poll_at_ = time_point::max();
    step.add(command_actions::poll_files{});
  }
  if (job_ != command_job::none || !copies_->is_due(step.now)
      || (writes_ && writes_->is_in_write(step.now)))
    return;
  if (!shares_files_)
    begin_job(step, command_job::copy_running);
  else if (!is_later_rank_)
    want_round(step);
}

void command_steps::on_files_polled(command_step& step,
                                    const std::vector<std::string>& busy) {
  if (!writes_ || phase_ != command_phase::running || is_stopped())
    return;
  auto has_written = writes_->record_poll(step.now, busy);
  if (has_written && step.now - write_reported_at_ >= write_report_interval) {
    write_reported_at_ = step.now;
    step.emit(run_wrote_restart_files{});
  }
  if (has_written && write_wait_end_)
    on_checkpoint_request(step);
  // Polls take at most 1 % of a processor, or 20 % during a drain.
  auto took = step.now - polled_at_;
  poll_at_
    = step.now
      + (write_wait_end_
           ? std::max<time_point::duration>(drain_poll_interval, 5 * took)
           : std::max<time_point::duration>(poll_interval, 100 * took));
  if (write_wait_end_)
    step.add(
      command_actions::set_timer{std::min(poll_at_, step.now + poll_interval)});
}

void command_steps::on_renumbered(command_step& step) {
  // Copy at once, because all copies failed while the command had no lease.
  if (copies_ && phase_ == command_phase::running)
    copies_->start(step.now, true);
}

// -- drains -------------------------------------------------------------------

bool command_steps::begin_write_wait(command_step& step, time_point limit) {
  auto may_wait = writes_ && !saves_when_stopped(*spec_) && limit > step.now
                  && phase_ == command_phase::running && !is_stopped();
  auto end = may_wait ? writes_->end_of_wait(step.now, limit) : step.now;
  if (end <= step.now) {
    end_write_wait(step);
    return false;
  }
  write_wait_end_ = end;
  auto due = writes_->next_write(step.now);
  step.emit(run_delays_drain{
    "waits for its next restart files, for at most "
    + format_wait(end - step.now)
    + (due ? "; they are due after " + format_wait(*due - step.now) : "")});
  if (poll_at_ != time_point::max())
    step.add(
      command_actions::set_timer{poll_at_ = step.now + drain_poll_interval});
  return true;
}

void command_steps::end_write_wait(command_step& step) {
  if (std::exchange(write_wait_end_, std::nullopt))
    step.emit(run_delays_drain{});
}

// -- when it has ended --------------------------------------------------------

void command_steps::plan_last_copy(command_step& step,
                                   const proto::CommandExited& how) {
  has_skipped_checkpoint_ = is_killed_ || is_success();
  if (is_success())
    return;
  if (!is_stopped() && !how.stopped() && end_.reason() != proto::CONTINUED)
    return plan_failure_copy(step, how);
  is_orderly_ = !how.was_killed() && !how.exceeded_ram();
  if (!is_orderly_ && resume_period(spec_->exec()).count() == 0) {
    if (!is_killed_)
      report_unsaved(step,
                     how.exceeded_ram()
                       ? "the command ran out of memory before it had ended"
                       : "the command did not end within its --stop-timeout");
    return;
  }
  // A process that could not be killed may still write to the folder.
  leave_folder(step, how.outlived_by() > 0 ? folder_use::none
                                           : folder_use::unsaved_work);
  if (is_killed_)
    return;
  last_job_ = command_job::copy_stopped;
  cancel_job(step);
}

void command_steps::plan_failure_copy(command_step& step,
                                      const proto::CommandExited& how) {
  // A rank may have failed only because another one was stopped.
  if (shares_files_ && !is_disk_full_ && how.outlived_by() == 0)
    leave_folder(step, folder_use::unsaved_work);
  else
    keep_for_change(step, how);
  if (!is_disk_full_)
    last_job_ = command_job::copy_failed;
  else
    has_skipped_checkpoint_ = true;
}

void command_steps::keep_for_change(command_step& step,
                                    const proto::CommandExited& how) {
  origin_.record.set_needs_change(true);
  leave_folder(step, how.outlived_by() > 0 || is_disk_full_
                       ? folder_use::none
                       : folder_use::saved_work);
}

void command_steps::leave_folder(command_step& step, folder_use use) {
  if (record().work_id() == 0)
    return;
  folder_ = use;
  origin_.record.set_is_saved(use == folder_use::saved_work);
  if (use == folder_use::none)
    step.add(command_actions::remove_record{});
  else
    step.add(command_actions::write_record{});
  step.emit(run_left_folder{use});
}

} // namespace coppice
