// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/task_output.hpp"

#include "runtime/request/task_path.hpp"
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

error error_in_log_reply(const proto::Reply& x) {
  return {static_cast<ec>(x.error().code()), x.error().message()};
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
    tail_.emplace(*order_.tail);
}

proto::Request task_output::next() const {
  proto::Request x;
  if (phase_ == phase::read) {
    auto& log = *x.mutable_log();
    log.set_id(order_.name);
    log.set_attempt(attempt_);
    log.set_offset(offset_);
    if (tail_)
      tail_->ask(log);
  } else if (phase_ == phase::inspect_task) {
    x.mutable_get()->add_ids(order_.name);
    x.mutable_get()->set_full(true);
  } else {
    x = pace_->wait_for(order_.name);
  }
  return x;
}

void task_output::on_reply(const proto::Reply& x, output_step& out) {
  if (phase_ != phase::read) {
    auto task = only_task(x, order_.name);
    return task ? on_task(task.value(), out)
                : end_step_with_error(task.error(), out);
  }
  // Stays with this attempt, even if there is a later one.
  if (attempt_ == 0)
    attempt_ = x.log().attempt();
  if (x.has_error() || x.log().missing() || (x.log().is_kept_end() && !tail_)) {
    failed_read_ = x;
    phase_ = phase::inspect_task;
  } else if (tail_) {
    seek(x.log(), out);
  } else {
    on_output(x.log(), out);
  }
}

// -- output -------------------------------------------------------------------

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

void task_output::seek(const proto::LogReply& x, output_step& out) {
  if (x.size() == 0 && !x.data().empty())
    remark("is shown in full: its node runs an older version, which cannot "
           "show only the last lines",
           out);
  auto start = tail_->on_reply(x);
  if (!start)
    return;
  tail_.reset();
  offset_ = start->offset;
  if (start->is_after_gap)
    add_gap(std::string{"earlier output is missing: "}
              + why_output_is_omitted(x),
            out);
}

void task_output::print(const proto::LogReply& x, output_step& out) {
  if (x.next() <= offset_)
    return;
  auto begin = offset_of_reply_data(x);
  if (begin > offset_)
    add_gap(why_output_is_omitted(x), out, begin - offset_);
  // The end that the managers keep may overlap with what the node has shown.
  auto data = x.data().substr(offset_ - std::min(offset_, begin));
  if (!data.empty())
    add({output_item::kind::data, std::move(data)}, out);
  offset_ = x.next();
  pace_->speed_up();
}

void task_output::add(output_item x, output_step& out) {
  if (!heading_.empty())
    out.items.push_back(
      {output_item::kind::heading, std::exchange(heading_, {})});
  out.items.push_back(std::move(x));
}

void task_output::add_gap(std::string why, output_step& out, uint64_t bytes) {
  add({output_item::kind::gap, std::move(why), bytes}, out);
}

void task_output::remark(const char* what, output_step& out) const {
  if (label_.empty())
    out.items.push_back(
      {output_item::kind::remark, attempt_name() + ' ' + what});
}

// -- the task -----------------------------------------------------------------

void task_output::on_task(const proto::Task& x, output_step& out) {
  if (x.has_jobs() || x.has_pieces()) {
    task_with_parts_ = x;
    out.ends = true;
  } else if (phase_ == phase::between) {
    if (x.attempt() > attempt_)
      begin_next_attempt(out);
    else if (has_ended(x.state()))
      out.ends = true;
    else
      pace_->slow_down();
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
  if (error_in_log_reply(failed_read_).code == ec::forbidden)
    return end_step_with_error(error_in_log_reply(failed_read_), out);
  auto attempt
    = std::ranges::find(x.attempts(), attempt_, &proto::Attempt::number);
  phase_ = phase::read;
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
  auto code = error_in_log_reply(failed_read_).code;
  if (!failed_read_.has_error() || code == ec::unreachable
      || code == ec::deadline_exceeded)
    return on_absent(x, *attempt, out);
  // The attempt may have started between the two replies.
  if (code != ec::not_found || std::exchange(reread_after_start_, true))
    abandon_attempt_output(x, error_in_log_reply(failed_read_), out);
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
    auto why = error_in_log_reply(failed_read_);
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

void task_output::begin_next_attempt(output_step& out) {
  ++attempt_;
  phase_ = phase::read;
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
          + (x.has_error() ? x.error().message() : describe(x.reason()));
  end_step_with_error({ec::not_found, "task " + order_.name + why}, out);
}

std::string task_output::attempt_name() const {
  return "attempt " + std::to_string(attempt_) + " of task " + order_.name;
}

} // namespace coppice
