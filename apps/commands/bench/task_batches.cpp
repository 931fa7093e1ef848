// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/task_batches.hpp"

#include "runtime/batch.hpp"
#include "runtime/invariant.hpp"
#include "runtime/refusal.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Short, because signals are noticed only between requests.
constexpr uint32_t bench_poll_ms = 500;

/// Returns the ids of the unfinished tasks, unless a task has failed.
result<std::vector<std::string>> ids_in_progress(const proto::GetReply& reply) {
  std::vector<std::string> out;
  for (auto& item : reply.items()) {
    auto& x = item.task();
    if (item.has_error())
      return error{ec::system_failure, item.error().message()};
    if (!has_ended(x.state()))
      out.push_back(x.id());
    else if (x.state() != proto::SUCCEEDED)
      return error{ec::system_failure, "task " + x.id()
                                         + (x.state() == proto::CANCELLED
                                              ? " was cancelled"
                                              : " failed: " + x.cause())};
  }
  return out;
}

/// Returns whether a request that failed with *x* may have taken effect.
bool leaves_outcome_open(ec x) {
  return x == ec::unreachable || x == ec::deadline_exceeded
         || x == ec::not_leader;
}

} // namespace

task_batches::task_batches(bench_session& session, proto::TaskSpec spec)
  : session_(session),
    spec_(std::move(spec)) {
  // nop
}

result<> task_batches::submit(size_t count) {
  COPPICE_TRY(session_.check_continue());
  proto::Request request;
  for (size_t i = 0; i < count; ++i) {
    spec_.set_idempotency_key(make_idempotency_key());
    request.mutable_submit()->add_specs(spec_.SerializeAsString());
  }
  return send_submit(request);
}

result<> task_batches::send_submit(const proto::Request& request) {
  auto reply = session_.ask(request);
  auto out = reply ? record_ids(reply.value().submit()) : reply.error();
  if (!out && leaves_outcome_open(out.error().code))
    unconfirmed_ = request;
  return out;
}

result<> task_batches::record_ids(const proto::SubmitReply& reply) {
  result<> out = ok();
  std::vector<std::string> ids;
  for (auto& x : reply.items()) {
    if (x.has_error())
      out = to_error(x.error());
    else
      ids.push_back(x.id());
  }
  if (!ids.empty())
    open_.push_back(std::move(ids));
  return out;
}

result<proto::GetReply> task_batches::await_oldest(bool with_attempts) {
  COPPICE_ASSERT(!open_.empty());
  proto::Request request;
  auto& get = *request.mutable_get();
  get.mutable_ids()->Add(open_.front().begin(), open_.front().end());
  get.set_full(with_attempts);
  get.set_wait_ms(bench_poll_ms);
  auto remaining = open_.front().size();
  for (bench_stopwatch since_last_end;;) {
    COPPICE_TRY(session_.check_continue());
    auto reply = COPPICE_TRY(session_.ask(request));
    auto ids = COPPICE_TRY(ids_in_progress(reply.get()));
    if (ids.empty()) {
      open_.pop_front();
      return std::move(*reply.mutable_get());
    }
    if (std::exchange(remaining, ids.size()) > ids.size())
      since_last_end = {};
    else if (since_last_end.elapsed() > session_.patience())
      return explain_stall(ids.front());
  }
}

error task_batches::explain_stall(const std::string& id) {
  auto text = "task " + id + " did not end within "
              + format_duration(session_.patience()) + " (--patience)";
  proto::Request request;
  request.mutable_explain()->set_id(id);
  if (auto reply = session_.ask(request))
    if (auto& lines = reply.value().explain().lines(); !lines.empty())
      text += ": " + lines[0];
  return {ec::deadline_exceeded, text};
}

void task_batches::cancel_rest() {
  session_.clear_progress();
  session_.reconnect();
  if (!send_cancels())
    session_.link().complain(
      "could not cancel the remaining tasks in product '" + spec_.product()
      + "'; they do nothing, and end as soon as a worker runs them");
}

bool task_batches::send_cancels() {
  if (auto request = std::exchange(unconfirmed_, std::nullopt))
    if (!send_submit(*request) && unconfirmed_)
      return false;
  std::vector<std::string> ids;
  for (auto& batch : std::exchange(open_, {}))
    ids.insert(ids.end(), batch.begin(), batch.end());
  for (auto& some : in_batches(ids, max_request_tasks)) {
    proto::Request request;
    request.mutable_cancel()->mutable_ids()->Add(some.begin(), some.end());
    auto reply = session_.ask(request);
    // Other errors are about tasks that have ended in the meantime.
    if (!reply
        || std::ranges::any_of(reply.value().cancel().items(), [](auto& x) {
             return leaves_outcome_open(code_of(x.error()));
           }))
      return false;
  }
  return true;
}

} // namespace coppice
