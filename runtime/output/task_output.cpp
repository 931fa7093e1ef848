// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/task_output.hpp"

#include "runtime/refusal.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Longest time between two checks for new output.
constexpr std::chrono::milliseconds max_output_poll_wait{250};

/// Number of retries for an unreachable node: enough for it to reconnect.
constexpr int max_node_retries = 40;

/// Maximum clock difference between manager and worker.
constexpr int64_t clock_difference_ms = 60'000;

const char* why_output_is_omitted(const proto::LogReply& x) {
  if (x.is_stored())
    return "its node cannot show it, and the store of files has only a part";
  return x.is_kept_end()
           ? "its node cannot show it, and the managers keep only the end"
           : "its node keeps only worker.output_max";
}

uint64_t offset_of_reply_data(const proto::LogReply& x) {
  return x.next() - std::min<uint64_t>(x.next(), x.data().size());
}

bool was_lost(const proto::Attempt& x) {
  return x.reason() == proto::NODE_GONE || x.reason() == proto::LEASE_EXPIRED;
}

bool is_unfinished_attempt(const proto::Attempt& x) {
  return x.ended_ms() == 0;
}

/// Returns whether *x* continues the command or the folder of an earlier
/// attempt. Until *x* has ended, that shows only in that it has read no
/// checkpoint.
bool is_takeover(const proto::Attempt& x, const proto::Attempt& last) {
  return x.continues() > 0
         || (x.resumed_bytes() == 0
             && (!last.has_checkpoint_output()
                 || last.checkpoint_output().has_bytes()));
}

void end_step_with_error(error why, output_step& out) {
  out.ends = true;
  out.failure = std::move(why);
}

} // namespace

// -- output_pace --------------------------------------------------------------

proto::Request output_pace::wait_for(const std::string& id) const {
  proto::Request x;
  x.mutable_get()->add_ids(id);
  x.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait_.count()));
  return x;
}

void output_pace::slow_down() noexcept {
  if (std::exchange(has_waited_, true))
    wait_ = std::min(wait_ * 2, max_output_poll_wait);
}

void output_pace::speed_up() noexcept {
  wait_ = min_poll_wait;
}

std::optional<std::chrono::milliseconds>
output_pace::wait_for_node(const std::string& node) {
  if (!has_waited_ || absent_nodes_.contains(node))
    return std::nullopt;
  if (++tries_ <= max_node_retries)
    return max_output_poll_wait;
  absent_nodes_.insert(node);
  tries_ = 0;
  return std::nullopt;
}

// -- task_output --------------------------------------------------------------

task_output::task_output(output_order order, std::string label,
                         output_pace& pace)
  : order_(std::move(order)),
    label_(std::move(label)),
    pace_(&pace),
    attempt_(order_.from_first ? 1 : order_.attempt),
    heading_(label_) {
  if (order_.attempt != 0 && order_.follow == follow_mode::task)
    order_.follow = follow_mode::attempt;
  if (order_.tail)
    tail_ = find_tail(*order_.tail);
}

proto::Request task_output::next() const {
  proto::Request x;
  if (phase_ == phase::read) {
    auto& log = *x.mutable_log();
    log.set_id(order_.name);
    log.set_attempt(attempt_);
    log.set_offset(tail_ ? tail_->next().log().offset() : offset_);
    log.set_limit(tail_ ? tail_->next().log().limit() : 0);
    log.set_wants_streams(order_.has_streams);
  } else if (phase_ == phase::inspect_task) {
    x.mutable_get()->add_ids(order_.name);
    x.mutable_get()->set_full(true);
  } else {
    x = pace_->wait_for(order_.name);
    x.mutable_get()->set_full(phase_ != phase::wait);
  }
  return x;
}

void task_output::on_reply(const proto::Reply& x, output_step& out) {
  if (phase_ == phase::read)
    on_log(x, out);
  else if (auto task = only_task(x, order_.name))
    on_task(task.value(), out);
  else
    end_step_with_error(task.error(), out);
  if (out.ends && order_.from_first && !indirect_)
    out.items.push_back({log_.gap == log_gap::none
                           ? output_item::kind::end
                           : output_item::kind::incomplete_end,
                         {}});
}

// -- output -------------------------------------------------------------------

void task_output::on_log(const proto::Reply& x, output_step& out) {
  // Stays with this attempt, even if there is a later one.
  if (attempt_ == 0)
    attempt_ = x.log().attempt();
  if (x.has_error() || x.log().missing() || (x.log().is_kept_end() && !tail_)) {
    failed_read_ = x;
    phase_ = phase::inspect_task;
  } else if (tail_) {
    seek(x, out);
  } else {
    on_output(x.log(), out);
  }
}

void task_output::on_output(const proto::LogReply& x, output_step& out) {
  pace_->reset_node_retries();
  print(x, out);
  if (x.complete()) {
    if (offset_ == 0)
      remark("has written no output", out);
    end_attempt(out);
  } else if (x.data().empty() || x.next() == x.size()) {
    catch_up(out);
  }
}

void task_output::seek(const proto::Reply& x, output_step& out) {
  tail_->on_reply(x);
  if (!tail_->is_done())
    return;
  auto start = tail_->answer();
  tail_.reset();
  offset_ = start.offset;
  if (start.is_after_gap)
    add_gap(std::string{"earlier output is missing: "}
              + why_output_is_omitted(x.log()),
            out);
}

void task_output::select_log(const proto::LogReply& x) {
  if (std::exchange(log_.attempt, attempt_) == attempt_)
    return;
  auto first = x.first_attempt() > 0 ? x.first_attempt() : attempt_;
  if (first == log_.first_attempt) {
    offset_ = log_.shown;
    log_.gap = log_.gap == log_gap::for_good ? log_.gap : log_gap::none;
    return;
  }
  if (log_.gap != log_gap::none || first < log_.first_attempt)
    log_.gap = log_gap::for_good;
  log_.first_attempt = first;
  log_.shown = 0;
}

void task_output::print(const proto::LogReply& x, output_step& out) {
  select_log(x);
  if (x.streams().is_incomplete() && log_.gap != log_gap::for_good) {
    add_gap("its node could not record all of the standard output", out);
    log_.gap = log_gap::for_good;
  }
  if (x.next() <= offset_)
    return;
  auto begin = offset_of_reply_data(x);
  if (begin > offset_)
    add_gap(why_output_is_omitted(x), out, begin - offset_);
  // The end that the managers keep may overlap with what the node has shown.
  offset_ = std::max(offset_, begin);
  if (order_.has_streams && (x.is_kept_end() || x.is_stored())
      && !x.has_streams()) {
    if (log_.gap == log_gap::none)
      add_gap("its node cannot show the rest, and the cluster's copy does not "
              "tell standard output from standard error",
              out);
    add_data(output_item::kind::errors, x, x.next(), out);
  } else {
    if (offset_ > log_.shown)
      log_.gap = log_gap::for_good;
    auto& bounds = x.streams().bounds();
    for (auto i = 0; i < bounds.size(); ++i)
      add_data(i % 2 == 0 ? output_item::kind::errors : output_item::kind::data,
               x, bounds[i], out);
    add_data(x.has_streams() ? output_item::kind::errors
                             : output_item::kind::data,
             x, x.next(), out);
    log_.shown = offset_;
  }
  pace_->speed_up();
}

void task_output::add_data(output_item::kind what, const proto::LogReply& x,
                           uint64_t end, output_step& out) {
  end = std::min(end, x.next());
  if (end <= offset_)
    return;
  add({what, x.data().substr(offset_ - offset_of_reply_data(x), end - offset_)},
      out);
  log_.size += what == output_item::kind::data ? end - offset_ : 0;
  offset_ = end;
  log_.has_output = true;
}

void task_output::add(output_item x, output_step& out) {
  if (!heading_.empty())
    out.items.push_back(
      {output_item::kind::heading, std::exchange(heading_, {})});
  out.items.push_back(std::move(x));
}

void task_output::add_gap(std::string why, output_step& out, uint64_t bytes) {
  add({output_item::kind::gap, std::move(why), bytes}, out);
  log_.gap = std::max(log_.gap, log_gap::at_end);
}

void task_output::remark(const char* what, output_step& out) const {
  if (label_.empty())
    out.items.push_back(
      {output_item::kind::remark, attempt_name() + ' ' + what});
}

// -- the task -----------------------------------------------------------------

void task_output::on_task(const proto::Task& x, output_step& out) {
  auto wants_latest = order_.attempt == 0 || order_.attempt == x.attempt();
  if (x.has_jobs() || x.has_pieces()
      || (wants_latest && !x.reused_from().empty())) {
    indirect_ = x;
    out.ends = true;
  } else if (phase_ == phase::between) {
    if (x.attempt() > attempt_)
      begin_next_attempt(x, out);
    else if (has_ended(x.state()))
      out.ends = true;
    else
      pace_->slow_down();
  } else if (phase_ == phase::origin) {
    on_origin(x, out);
  } else if (x.attempt() == 0 && attempt_ <= 1 && x.attempts().empty()) {
    on_unstarted(x, out);
  } else if (phase_ == phase::inspect_task) {
    on_inspected_task(x, out);
  } else {
    // The reply comes at once while a node is still stopping the attempt of an
    // ended task, so the reader has to pause.
    if (has_ended(x.state()) && std::exchange(reread_after_end_, true))
      out.pause = max_output_poll_wait;
    phase_ = phase::read;
  }
}

void task_output::on_origin(const proto::Task& x, output_step& out) {
  auto i = std::ranges::find(x.attempts(), attempt_, &proto::Attempt::number);
  auto is_known = i != x.attempts().end();
  auto has_started
    = is_known && (i->started_ms() != 0 || i->outcome() == proto::SUCCEEDED);
  if (is_known && !has_started && is_unfinished_attempt(*i))
    return pace_->slow_down();
  phase_ = phase::read;
  auto& last = is_known && i != x.attempts().begin()
                 ? *std::prev(i)
                 : proto::Attempt::default_instance();
  if (!has_started)
    return;
  // A backup lacks the attempts that began after it was made.
  auto is_forgotten
    = !log_.starts.empty()
      && std::ranges::count(x.attempts(), log_.starts.rbegin()->first,
                            &proto::Attempt::number)
           == 0;
  if (is_takeover(*i, last)) {
    if (is_forgotten)
      out.items.push_back({output_item::kind::overlap, attempt_name()});
    return;
  }
  if (i->resumed_bytes() < 0) {
    out.items.push_back(
      {output_item::kind::restart, attempt_name() + " has started over"});
    log_ = {};
  } else if (!resumes(x.spec().exec())) {
    rewind_to(last.checkpoint_output(), out);
  } else if (log_.size > 0
             && (last.fell_back() || last.reason() == proto::RESTORED
                 || is_forgotten)) {
    out.items.push_back({output_item::kind::overlap, attempt_name()});
  }
  log_.starts[attempt_] = log_.size;
}

void task_output::rewind_to(const proto::OutputMark& x, output_step& out) {
  auto later = log_.starts.upper_bound(x.attempt());
  auto kept
    = (later == log_.starts.begin() ? 0 : std::prev(later)->second) + x.bytes();
  // A restore can bring back a checkpoint whose output has been replaced.
  auto is_replaced = std::any_of(later, log_.starts.end(),
                                 [kept](auto& y) { return y.second < kept; });
  if (kept > log_.size || is_replaced) {
    log_.gap = log_gap::for_good;
  } else if (x.has_bytes()) {
    if (std::exchange(log_.size, kept) > kept)
      out.items.push_back(
        {output_item::kind::restart,
         attempt_name() + " repeats the work since its checkpoint", 0, kept});
    if (log_.gap == log_gap::at_end)
      log_.gap = log_gap::none;
  } else if (kept < log_.size) {
    out.items.push_back({output_item::kind::overlap, attempt_name()});
  }
}

void task_output::on_unstarted(const proto::Task& x, output_step& out) {
  if (has_ended(x.state()) || order_.follow == follow_mode::no)
    return end_without_run(x, out);
  // The task has no output yet, so there is no tail to search for.
  tail_.reset();
  attempt_ = 1;
  catch_up(out);
}

void task_output::on_inspected_task(const proto::Task& x, output_step& out) {
  if (attempt_ == 0)
    attempt_ = x.attempt();
  if (code_of(failed_read_.error()) == ec::forbidden)
    return end_step_with_error(to_error(failed_read_.error()), out);
  auto attempt
    = std::ranges::find(x.attempts(), attempt_, &proto::Attempt::number);
  phase_ = phase::read;
  // A task that was restored before its first attempt has no attempt 1.
  if (attempt == x.attempts().end() && order_.follow == follow_mode::task
      && offset_ == 0 && x.attempt() > attempt_)
    return begin_next_attempt(x, out);
  if (attempt == x.attempts().end())
    return abandon_attempt_output(
      x,
      {ec::not_found,
       "task " + order_.name + " has no attempt " + std::to_string(attempt_)},
      out);
  if (failed_read_.log().missing())
    return on_missing(x, *attempt, out);
  if (attempt->node().empty()) {
    auto has_more = order_.follow == follow_mode::task
                    && (x.attempt() > attempt_ || !has_ended(x.state()));
    return has_more ? end_attempt(out) : end_without_run(x, out);
  }
  auto code = code_of(failed_read_.error());
  if (!failed_read_.has_error() || code == ec::unreachable
      || code == ec::deadline_exceeded)
    return on_absent(x, *attempt, out);
  // The attempt may have started between the two replies.
  if (code != ec::not_found || std::exchange(reread_after_start_, true))
    abandon_attempt_output(x, to_error(failed_read_.error()), out);
}

void task_output::on_missing(const proto::Task& x,
                             const proto::Attempt& attempt, output_step& out) {
  if (is_unfinished_attempt(attempt)) {
    if (order_.follow == follow_mode::no)
      remark("has written no output yet", out);
    tail_.reset();
    return catch_up(out);
  }
  // The attempt may have written output and ended between the two replies.
  if (!std::exchange(reread_after_end_, true))
    return;
  auto removed_until_ms = failed_read_.log().removed_until_ms();
  if (offset_ == 0
      && attempt.ended_ms() > removed_until_ms + clock_difference_ms) {
    remark("has written no output", out);
    return end_attempt(out);
  }
  out.is_removed = true;
  abandon_attempt_output(
    x,
    {ec::not_found,
     attempt_name()
       + " no longer has output: its node removes output older than "
         "worker.logs_keep or beyond worker.logs_max"},
    out);
}

void task_output::on_absent(const proto::Task& x, const proto::Attempt& attempt,
                            output_step& out) {
  // Either the node returns, or the attempt ends when its lease expires.
  if (is_unfinished_attempt(attempt) && order_.follow != follow_mode::no)
    return catch_up(out);
  // The attempt may have ended between the two replies.
  auto may_be_old = failed_read_.has_log() ? !failed_read_.log().complete()
                                           : pace_->has_waited();
  if (may_be_old && !is_unfinished_attempt(attempt)
      && !std::exchange(reread_after_end_, true))
    return;
  if (attempt.reason() == proto::NEVER_STARTED && !failed_read_.has_log())
    return end_attempt(out);
  auto has_rest = failed_read_.has_log()
                  && offset_of_reply_data(failed_read_.log()) <= offset_;
  if (!has_rest && !was_lost(attempt))
    if (auto pause = pace_->wait_for_node(attempt.node())) {
      out.pause = *pause;
      return;
    }
  if (failed_read_.has_error()) {
    auto why = to_error(failed_read_.error());
    if (offset_ > 0)
      why.message = "the rest, if any, is missing: " + why.message;
    return abandon_attempt_output(x, std::move(why), out);
  }
  print(failed_read_.log(), out);
  if (was_lost(attempt) || is_unfinished_attempt(attempt))
    add_gap(
      "the last lines may be missing: the managers lost contact with node "
        + attempt.node() + " during attempt " + std::to_string(attempt_),
      out);
  else if (offset_ == 0)
    remark("has written no output", out);
  end_attempt(out);
}

// -- transitions --------------------------------------------------------------

void task_output::catch_up(output_step& out) {
  phase_ = phase::wait;
  if (order_.follow == follow_mode::no)
    out.ends = true;
  else
    pace_->slow_down();
}

void task_output::end_attempt(output_step& out) {
  phase_ = phase::between;
  out.ends = order_.follow != follow_mode::task;
}

void task_output::abandon_attempt_output(const proto::Task& x, error why,
                                         output_step& out) {
  if (order_.follow != follow_mode::task
      || (has_ended(x.state()) && x.attempt() <= attempt_))
    return end_step_with_error(std::move(why), out);
  add_gap(std::move(why.message), out);
  end_attempt(out);
}

void task_output::begin_next_attempt(const proto::Task& x, output_step& out) {
  // An attempt whose node was absent may be taken over, too.
  if (log_.first_attempt == 0)
    log_.first_attempt = attempt_;
  // Numbers are skipped after a restore.
  auto next = std::ranges::upper_bound(x.attempts(), attempt_, {},
                                       &proto::Attempt::number);
  attempt_ = next == x.attempts().end() ? x.attempt() : next->number();
  auto has_shown = log_.has_output || log_.gap != log_gap::none;
  phase_ = order_.from_first && has_shown ? phase::origin : phase::read;
  offset_ = 0;
  tail_.reset();
  reread_after_start_ = false;
  reread_after_end_ = false;
  auto name = "attempt " + std::to_string(attempt_);
  if (label_.empty())
    out.items.push_back({output_item::kind::heading, std::move(name)});
  else
    heading_ = label_ + ", " + name;
}

void task_output::end_without_run(const proto::Task& x, output_step& out) {
  never_ran_ = true;
  std::string why = " has not started yet";
  if (has_ended(x.state()))
    why = " never ran, so it has no output: "
          + (x.has_error() ? x.error().message() : reason_text(x));
  end_step_with_error({ec::not_found, "task " + order_.name + why}, out);
}

std::string task_output::attempt_name() const {
  return "attempt " + std::to_string(attempt_) + " of task " + order_.name;
}

} // namespace coppice
