// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/output_reader.hpp"

#include "runtime/request/request_rules.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

std::string label_of_part(const std::string& whole, const proto::Task& x) {
  if (x.has_piece())
    return whole + (whole.empty() ? "piece " : ", piece ")
           + std::to_string(x.piece());
  return whole.empty() ? x.name() : whole + '/' + x.name();
}

/// Returns whether a job or piece failed before any node had it.
bool failed_without_node(const proto::Task& x) {
  return has_failed(x.state()) && x.attempt() <= 1 && !x.has_jobs()
         && !x.has_pieces() && x.cause_id().empty() && !x.cause().empty();
}

} // namespace

result<> check_output_name(std::string_view text) {
  if (begins_with_id(text))
    return check_task_path(text);
  // What follows the name of a trigger obeys the rules for task paths.
  if (text.find('/') != text.npos
      && check_task_path("1.1.1/" + std::string{text}))
    return ok();
  return error{ec::invalid_argument,
               in_quotes(text)
                 + " is not a task id such as 1.1.42, nor PRODUCT/TRIGGER"};
}

output_reader::output_reader(output_order order) : order_(std::move(order)) {
  auto& name = order_.name;
  // Nothing can be wrong with a path before the first reply.
  if (output_step unused; begins_with_id(name))
    find(name, unused);
  else
    run_.emplace(name.substr(0, length_of_flow_name(name)), order_.node);
}

proto::Request output_reader::next() const {
  auto node = run_ ? run_->queried_node() : order_.node;
  return node.empty() ? unrouted_request() : at_node(unrouted_request(), node);
}

proto::Request output_reader::unrouted_request() const {
  if (run_)
    return run_->next();
  if (path_)
    return path_->next();
  if (task_)
    return task_->next();
  auto& whole = levels_.back();
  if (!whole.has_more)
    return pace_.wait_for(whole.id);
  proto::Request x;
  x.mutable_list()->set_of(whole.id);
  x.mutable_list()->set_after(whole.after);
  return x;
}

output_step output_reader::on_reply(const proto::Reply& x) {
  output_step out;
  auto code = static_cast<ec>(x.error().code());
  auto is_busy = code == ec::not_leader || code == ec::overloaded;
  if (x.has_error() && (is_busy || !task_ || !task_->is_reading())) {
    out.failure = error{code, x.error().message()};
    out.ends
      = !is_busy && code != ec::unreachable && code != ec::deadline_exceeded;
  } else if (run_) {
    on_run_reply(x, out);
  } else if (path_) {
    path_->on_reply(x);
    begin_if_found(out);
  } else if (task_) {
    on_task_reply(x, out);
  } else {
    on_level_reply(x, out);
  }
  return out;
}

// -- finding the task ---------------------------------------------------------

void output_reader::on_run_reply(const proto::Reply& x, output_step& out) {
  auto id = run_->on_reply(x, out);
  if (!id)
    return;
  order_.node = run_->queried_node();
  run_.reset();
  find(*id + order_.name.substr(length_of_flow_name(order_.name)), out);
}

void output_reader::find(std::string path, output_step& out) {
  path_.emplace(std::vector{std::move(path)});
  begin_if_found(out);
}

void output_reader::begin_if_found(output_step& out) {
  if (!path_->is_done())
    return;
  auto id = path_->found().front();
  if (!id) {
    out.ends = true;
    out.failure = id.error();
    return;
  }
  path_.reset();
  begin(std::move(id.value()));
}

void output_reader::begin(std::string id) {
  auto order = order_;
  order.name = std::move(id);
  task_.emplace(std::move(order), "", pace_);
}

// -- reading ------------------------------------------------------------------

void output_reader::on_task_reply(const proto::Reply& x, output_step& out) {
  task_->on_reply(x, out);
  has_output_ = has_output_ || !out.items.empty();
  if (!out.ends || (levels_.empty() && !task_->whole()))
    return;
  out.ends = false;
  auto failure = std::exchange(out.failure, std::nullopt);
  if (failure && !task_->never_ran()) {
    task_->add_gap(std::move(failure->message), out);
    ++incomplete_;
  }
  auto whole = task_->whole();
  task_.reset();
  if (levels_.empty())
    return open_parent(*whole, out);
  // A rerun may have given parts to a job that had none.
  if (whole)
    enter(*whole, label_);
  walk(out);
}

void output_reader::open_parent(const proto::Task& x, output_step& out) {
  // The command of a trigger is the only job of its run.
  if (x.jobs().count() == 1)
    return begin(x.jobs().first());
  if (order_.attempt == 0)
    return enter(x, "");
  out.ends = true;
  out.failure
    = error{ec::invalid_argument,
            "each " + std::string{x.has_jobs() ? "job" : "piece"} + " of task "
              + x.id() + " has its own attempts; name one of them"};
}

void output_reader::enter(const proto::Task& x, std::string label) {
  levels_.push_back({x.id(), std::move(label),
                     x.has_jobs() ? x.jobs().count() : x.pieces().count(),
                     has_ended(x.state())});
}

void output_reader::on_level_reply(const proto::Reply& x, output_step& out) {
  auto& whole = levels_.back();
  if (whole.has_more) {
    whole.parts.assign(x.list().tasks().begin(), x.list().tasks().end());
    whole.has_more = !x.list().next().empty();
    return walk(out);
  }
  auto task = only_task(x, whole.id);
  if (!task) {
    out.ends = true;
    out.failure = task.error();
    return;
  }
  whole.has_ended = has_ended(task.value().state());
  whole.has_more = true;
}

void output_reader::walk(output_step& out) {
  while (!task_ && !levels_.empty()) {
    auto& whole = levels_.back();
    auto waits = order_.follow != follow_mode::no && !whole.has_ended;
    if (whole.parts.empty()) {
      if (whole.has_more)
        return;
      if (waits && whole.left > 0)
        return pace_.slow_down();
      levels_.pop_back();
      continue;
    }
    auto part = std::move(whole.parts.front());
    whole.parts.pop_front();
    if (waits && part.attempt() == 0 && !has_ended(part.state())) {
      whole.parts.clear();
      whole.has_more = false;
      return pace_.slow_down();
    }
    whole.after = part.id();
    whole.left -= std::min(whole.left, 1u);
    if (failed_without_node(part)) {
      out.items.push_back(
        {output_item::kind::gap,
         label_of_part(whole.label, part) + " never ran: " + part.cause()});
      has_output_ = true;
    } else if (part.attempt() > 0 && part.state() != proto::SKIPPED) {
      begin_part(part);
    }
  }
  if (!task_)
    end_walk(out);
}

void output_reader::begin_part(const proto::Task& x) {
  label_ = label_of_part(levels_.back().label, x);
  if (x.has_jobs() || x.has_pieces())
    return enter(x, label_);
  auto order = order_;
  order.name = x.id();
  // Not following a part that has ended saves one request.
  auto is_over
    = has_ended(x.state()) && (x.attempt() == 1 || !order.from_first);
  if (order.follow != follow_mode::no)
    order.follow = is_over ? follow_mode::no : follow_mode::task;
  task_.emplace(std::move(order), label_, pace_);
}

void output_reader::end_walk(output_step& out) const {
  out.ends = true;
  out.is_removed = false;
  if (incomplete_ > 0)
    out.failure
      = error{ec::unreachable, "the output of " + std::to_string(incomplete_)
                                 + (incomplete_ == 1 ? " task" : " tasks")
                                 + " is incomplete"};
  else if (!has_output_)
    out.items.push_back({output_item::kind::remark,
                         "no part of " + order_.name + " has written output"});
}

} // namespace coppice
