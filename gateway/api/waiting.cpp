// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/waiting.hpp"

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

/// Repeats a request, as a long poll if it reads a task.
class task_poll : public stream {
public:
  using ms = std::chrono::milliseconds;

  task_poll(const call& x, proto::Request request, ms max_wait)
    : call_{x.path, {}, {}, {}},
      request_(std::move(request)),
      max_wait_(max_wait) {
    restart_wait();
  }

  proto::Request next() final {
    auto wait = std::clamp(time_left(), ms{0}, longest_get_wait);
    if (request_.has_get())
      request_.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait.count()));
    return request_;
  }

protected:
  void restart_wait() {
    ends_ = clock::now() + max_wait_;
  }

  static step final_step(http::response x) {
    return {std::move(x), {}, true};
  }

  static bool has_task_ended(const proto::GetReply& x) {
    return x.items_size() == 1 && has_ended(x.items(0).task().state());
  }

  bool is_wait_over(const proto::GetReply& x) const {
    // A task that has left the history does not come back.
    return has_task_ended(x) || (x.items_size() == 1 && !x.items(0).has_task())
           || time_left().count() <= 0;
  }

  /// Copy of the call with only its path, because the body may be large.
  call call_;

  proto::Request request_;

  ms max_wait_;

private:
  using clock = std::chrono::steady_clock;

  ms time_left() const {
    return std::chrono::ceil<ms>(ends_ - clock::now());
  }

  clock::time_point ends_;
};

class submit_and_poll : public task_poll {
public:
  using task_poll::task_poll;

  step on_reply(const proto::Reply& x) override {
    return request_.has_get() ? on_task(x.get()) : on_accepted(x);
  }

private:
  step on_accepted(const proto::Reply& x) {
    if (x.has_error())
      return final_step(refused(x.error()));
    accepted_ = answer_submit(call_, x);
    if (max_wait_.count() == 0 || accepted_.status >= 300)
      return final_step(std::move(accepted_));
    restart_wait();
    request_.mutable_get()->add_ids(x.submit().items(0).id());
    request_.mutable_get()->set_full(true);
    return {};
  }

  step on_task(const proto::GetReply& x) {
    if (has_task_ended(x))
      accepted_.body = json(x.items(0).task()).body;
    return is_wait_over(x) ? final_step(std::move(accepted_)) : step{};
  }

  http::response accepted_;
};

class get_and_poll : public task_poll {
public:
  get_and_poll(const call& x, proto::Request request, ms max_wait,
               decltype(question::answer) answer)
    : task_poll(x, std::move(request), max_wait),
      answer_(answer) {
    // nop
  }

  step on_reply(const proto::Reply& x) override {
    if (x.has_error())
      return final_step(refused(x.error()));
    return is_wait_over(x.get()) ? final_step(answer_(call_, x)) : step{};
  }

private:
  decltype(question::answer) answer_;
};

} // namespace

result<stream_ptr> submit_and_wait(const call& x,
                                   result<proto::Request> request) {
  auto wait = request ? read_wait(x) : request.error();
  if (!wait)
    return wait.error();
  return stream_ptr{std::make_unique<submit_and_poll>(
    x, std::move(request.value()), wait.value())};
}

result<stream_ptr> read_and_wait(const call& x, result<proto::Request> request,
                                 decltype(question::answer) answer) {
  auto wait = request ? read_wait(x) : request.error();
  if (!wait)
    return wait.error();
  if (request.value().stale() && wait.value().count() > 0)
    return error{ec::invalid_argument,
                 "'wait' needs a leader, so it cannot be used with 'stale'"};
  return stream_ptr{std::make_unique<get_and_poll>(
    x, std::move(request.value()), wait.value(), answer)};
}

} // namespace coppice::api
