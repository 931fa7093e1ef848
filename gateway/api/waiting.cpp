// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/waiting.hpp"

#include "gateway/api/conversation_stream.hpp"
#include "gateway/api/handlers.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace coppice::api {

namespace {

constexpr std::chrono::seconds max_long_poll{60};

result<std::chrono::milliseconds> read_wait(const call& x) {
  auto text = x.parameter("wait");
  auto wait = text ? parse_duration(*text) : std::chrono::milliseconds{0};
  if (!wait || wait.value() > max_long_poll)
    return error{ec::invalid_argument,
                 "'wait' must be a time up to 60s, such as 10s"};
  return wait;
}

bool has_task_ended(const proto::GetReply& x) {
  return x.items_size() == 1 && has_ended(x.items(0).task().state());
}

/// Repeats *request* as a long poll, until its task has ended or *max_wait* is
/// over. Returns the last reply.
conversation<proto::Reply> poll_task(proto::Request request,
                                     std::chrono::milliseconds max_wait,
                                     bool ends_at_refusal) {
  using namespace std::chrono;
  auto time_left = [end = steady_clock::now() + max_wait] {
    return std::max(ceil<milliseconds>(end - steady_clock::now()), 0ms);
  };
  for (;;) {
    // Only a request that waits may name a piece that does not exist yet.
    auto wait
      = std::clamp(time_left(), std::min(max_wait, 1ms), longest_get_wait);
    if (request.has_get())
      request.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait.count()));
    auto& reply = co_await request;
    auto& x = reply.get();
    // A task that has left the history does not come back.
    if (has_task_ended(x) || (x.items_size() == 1 && !x.items(0).has_task())
        || (ends_at_refusal && reply.has_error()) || time_left() == 0ms)
      co_return reply;
  }
}

answering submit_and_poll(stream::step& out, call x, proto::Request request,
                          std::chrono::milliseconds max_wait) {
  auto& reply = co_await granted{std::move(request)};
  auto accepted = answer_submit(x, reply);
  if (max_wait.count() > 0 && accepted.status < 300) {
    proto::Request get;
    get.mutable_get()->add_ids(reply.submit().items(0).id());
    get.mutable_get()->set_full(true);
    auto last = co_await poll_task(get, max_wait, false);
    if (has_task_ended(last.get()))
      accepted.body = json(last.get().items(0).task()).body;
  }
  out.head = std::move(accepted);
  co_return ok();
}

answering get_and_poll(stream::step& out, call x, proto::Request request,
                       std::chrono::milliseconds max_wait,
                       decltype(question::answer) answer) {
  auto last = co_await poll_task(std::move(request), max_wait, true);
  out.head = last.has_error() ? refused(last.error()) : answer(x, last);
  co_return ok();
}

/// Copies only the path of a call, because its body may be large.
call with_only_path(const call& x) {
  return {x.path, {}, {}, {}};
}

} // namespace

result<stream_ptr> submit_and_wait(const call& x,
                                   result<proto::Request> request) {
  auto submit = COPPICE_TRY(std::move(request));
  auto wait = COPPICE_TRY(read_wait(x));
  return stream_of(submit_and_poll, with_only_path(x), std::move(submit), wait);
}

result<stream_ptr> read_and_wait(const call& x, result<proto::Request> request,
                                 decltype(question::answer) answer) {
  auto get = COPPICE_TRY(std::move(request));
  auto wait = COPPICE_TRY(read_wait(x));
  if (get.stale() && wait.count() > 0)
    return error{ec::invalid_argument,
                 "'wait' needs a leader, so it cannot be used with 'stale'"};
  return stream_of(get_and_poll, with_only_path(x), std::move(get), wait,
                   answer);
}

} // namespace coppice::api
