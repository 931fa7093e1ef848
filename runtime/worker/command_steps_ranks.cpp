// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// When a rank stores its part of the checkpoints of its gang.

#include "runtime/refusal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/worker/command_steps.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using proto::CopyRound;

bool command_steps::stores_parts() const {
  return shares_files_ && (resumes(spec_->exec()) || record().saves_folder());
}

proto::RankPart command_steps::part() const {
  auto follows = is_success() || stop_ == proto::RANK_STOPPED;
  proto::RankPart out;
  out.set_round(round_.number());
  if (round_.step() != CopyRound::COPYING)
    out.set_ending(job_ == command_job::copy_failed ? proto::RankPart::FAILED
                   : follows                        ? proto::RankPart::FOLLOWED
                                                    : proto::RankPart::STOPPED);
  return out;
}

bool command_steps::is_part_optional() const {
  return job_ == command_job::copy_stopped && record().saves_folder()
         && round_.number() == 0 && !has_stored_checkpoint_
         && end_.reason() != proto::CONTINUED;
}

// -- while it runs ------------------------------------------------------------

void command_steps::name_for_gang(command_step& step, bool is_replay) {
  // The folders of the other ranks match the call only for a moment.
  auto may_begin = !is_replay && job_ == command_job::none
                   && round_.step() != CopyRound::STORED
                   && !delays_checkpoint(step.now);
  unread_ = may_begin || is_stopped() ? checkpoint_source::command
                                      : checkpoint_source::replay;
  if (may_begin && !is_stopped())
    want_round(step);
}

void command_steps::want_round(command_step& step) {
  if (is_in_round())
    return;
  // The time keeps the number unique if the node restarts.
  round_.set_number(
    std::max(round_.number() + 1, static_cast<uint64_t>(step.wall_ms)));
  enter_round(step, CopyRound::WANTED);
}

void command_steps::on_round_order(command_step& step, const CopyRound& order) {
  auto at = order.number() == round_.number() ? round_.step()
            : is_later_rank_                  ? CopyRound::WANTED
                                              : CopyRound::IDLE;
  if (!stores_parts())
    return;
  if (order.step() >= CopyRound::DONE) {
    if (order.number() == round_.number() && is_in_round()
        && at != CopyRound::COPYING)
      end_round(step, order);
  } else if (order.step() == CopyRound::COPYING && at == CopyRound::PAUSED) {
    if (step.now >= round_deadline_)
      return on_tick(step);
    step.add(command_actions::pause{true});
    enter_round(step, CopyRound::COPYING);
    if (writes_)
      writes_->record_copy();
    auto has_named = std::exchange(unread_, checkpoint_source::none)
                     != checkpoint_source::none;
    begin_job(step, has_named ? command_job::read_checkpoint
                              : command_job::copy_running);
  } else if (order.step() == CopyRound::PAUSED && at == CopyRound::WANTED) {
    // The order is repeated, so a rank that is busy joins later.
    if (phase_ != command_phase::outputs
        && (phase_ != command_phase::running || job_ != command_job::none
            || is_stopped()))
      return;
    round_.set_number(order.number());
    if (has_end())
      return enter_round(step, CopyRound::STORED);
    if (writes_ && writes_->delays_gang(step.now))
      return enter_round(step, CopyRound::GIVEN_UP);
    busy_since_ = step.now;
    step.add(command_actions::pause{true});
    enter_round(step, CopyRound::PAUSED);
  }
}

void command_steps::enter_round(command_step& step, CopyRound::Step next) {
  round_.set_step(next);
  round_deadline_
    = next <= CopyRound::PAUSED ? step.now + round_timeout : time_point::max();
  step.emit(run_in_round{round_});
  round_.clear_is_new();
  round_.clear_failure();
}

void command_steps::drop_round(command_step& step,
                               const std::optional<error>& why) {
  if (round_deadline_ == time_point::max())
    return;
  CopyRound outcome;
  outcome.set_step(CopyRound::GIVEN_UP);
  if (why)
    set_error(*outcome.mutable_failure(), *why);
  end_round(step, std::move(outcome));
}

void command_steps::end_round(command_step& step, CopyRound outcome) {
  step.add(command_actions::pause{false});
  outcome.set_number(round_.number());
  round_ = outcome;
  enter_round(step, outcome.step());
  if (is_in_round() || is_later_rank_ || is_stopped() || has_end())
    return;
  if (unread_ != checkpoint_source::none)
    unread_ = checkpoint_source::replay;
  auto failure = outcome.has_failure()
                   ? std::optional{to_error(outcome.failure())}
                   : std::nullopt;
  if (failure)
    report_unsaved(step, failure->message);
  if (copies_ && (failure || outcome.step() == CopyRound::DONE))
    copies_->record(step.now, outcome.is_new(), failure);
  else if (copies_)
    copies_->postpone(step.now + std::chrono::seconds{1});
}

// -- when it has ended --------------------------------------------------------

void command_steps::plan_last_part(command_step& step) {
  // Before a planned exit, all ranks have finished the same step.
  if (unread_ == checkpoint_source::replay && end_.reason() != proto::CONTINUED)
    unread_ = checkpoint_source::none;
  // Even after a success, the other ranks may still need a checkpoint.
  owes_last_part_ = copies_ ? is_success() : is_later_rank_ && !is_killed_;
  if (copies_ && is_success())
    leave_folder(step, folder_use::unsaved_work);
}

void command_steps::on_part_stored(command_step& step, CopyRound outcome) {
  auto is_optional = is_part_optional();
  end_transfer(step);
  if (is_job_cancelled_ || is_optional)
    outcome.clear_failure();
  if (round_.step() == CopyRound::COPYING)
    end_round(step, std::move(outcome));
  else if (outcome.has_failure())
    report_unsaved(step, outcome.failure().message());
  else if (outcome.step() != CopyRound::GIVEN_UP && has_unsaved_work()
           && last_job_ == command_job::none)
    leave_folder(step, folder_use::saved_work);
  advance(step);
}

} // namespace coppice
