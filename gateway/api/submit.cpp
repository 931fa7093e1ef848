// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/duration.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/spec/spec_json.hpp"
#include "runtime/task/task_state.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace coppice::api {

namespace {

using ms = std::chrono::milliseconds;
using clock = std::chrono::steady_clock;

/// Longest time that a client may wait for the end of a task it submits.
constexpr ms longest_wait{60'000};

/// Maximum size of one message between nodes, unless a single task is larger:
/// longer ones hold up the heartbeats of the connection.
constexpr size_t batch_bytes = 1 << 20;

/// Retries are safe only with a key.
void ensure_key(proto::TaskSpec& x) {
  if (x.idempotency_key().empty())
    x.set_idempotency_key(make_idempotency_key());
}

result<proto::Request> ask_submit(const call& x) {
  proto::TaskSpec spec;
  if (auto read = read_spec(x.body, spec); !read)
    return error{ec::invalid_argument,
                 "not a task spec in JSON: " + read.error().message};
  auto key = key_in_header(x);
  if (!key.empty()) {
    if (!spec.idempotency_key().empty() && spec.idempotency_key() != key)
      return error{ec::invalid_argument, "the header Idempotency-Key and"
                                         " idempotencyKey differ"};
    spec.set_idempotency_key(key);
  }
  ensure_key(spec);
  proto::Request request;
  request.mutable_submit()->add_specs(spec.SerializeAsString());
  return request;
}

result<proto::Request> ask_submit_batch(const call& x) {
  proto::SubmitTasks batch;
  if (auto read = read_specs(x.body, batch); !read)
    return error{ec::invalid_argument,
                 "not a list of tasks in JSON: " + read.error().message};
  if (batch.tasks().empty())
    return error{ec::invalid_argument, "there are no tasks in the body"};
  proto::Request request;
  size_t bytes = 0;
  auto key = key_in_header(x);
  for (auto i = 0; i < batch.tasks_size(); ++i) {
    auto& spec = *batch.mutable_tasks(i);
    // If the same body is sent again, it names the same tasks.
    if (!key.empty() && spec.idempotency_key().empty())
      spec.set_idempotency_key(key + "/" + std::to_string(i + 1));
    ensure_key(spec);
    auto encoded = spec.SerializeAsString();
    bytes += encoded.size();
    request.mutable_submit()->add_specs(std::move(encoded));
  }
  if (bytes > batch_bytes && batch.tasks_size() > 1)
    return error{ec::invalid_argument,
                 "several tasks at once must have less than 1 MiB in total; "
                 "send them in several requests"};
  if (auto okay = check_request(request); !okay)
    return okay.error();
  return request;
}

http::response answer_submit_batch(const call&, const proto::Reply& x) {
  return json(x.submit());
}

/// Submits one task. Answers with its id, or its end if the client waits.
class submission : public stream {
public:
  submission(call x, proto::Request request, ms patience)
    : call_(std::move(x)),
      request_(std::move(request)),
      patience_(patience) {
    // nop
  }

  proto::Request next() override {
    if (id_.empty())
      return request_;
    proto::Request x;
    x.mutable_get()->add_ids(id_);
    x.mutable_get()->set_full(true);
    auto wait = std::clamp(time_left(), ms{1}, longest_get_wait);
    x.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait.count()));
    return x;
  }

  step on_reply(const proto::Reply& x) override {
    return id_.empty() ? on_accepted(x) : on_task(x);
  }

private:
  static step whole(http::response x) {
    return {std::move(x), {}, true};
  }

  ms time_left() const {
    return std::chrono::ceil<ms>(ends_ - clock::now());
  }

  step on_accepted(const proto::Reply& x) {
    if (x.has_error())
      return whole(refused(x.error()));
    accepted_ = answer_submit(call_, x);
    if (patience_.count() == 0 || accepted_.status >= 300)
      return whole(std::move(accepted_));
    id_ = x.submit().items(0).id();
    ends_ = clock::now() + patience_;
    return {};
  }

  step on_task(const proto::Reply& x) {
    auto known = x.get().items_size() == 1 && x.get().items(0).has_task();
    if (known && has_ended(x.get().items(0).task().state())) {
      auto ended = json(x.get().items(0).task(), accepted_.status);
      ended.headers = std::move(accepted_.headers);
      return whole(std::move(ended));
    }
    // A task that has left the history does not come back.
    auto is_gone = !known && x.get().items_size() == 1;
    if (is_gone || time_left().count() <= 0)
      return whole(std::move(accepted_));
    return {};
  }

  call call_;
  proto::Request request_;
  ms patience_;
  http::response accepted_;
  std::string id_;
  clock::time_point ends_;
};

result<stream_ptr> open_submission(const call& x) {
  ms patience{0};
  if (auto text = x.parameter("wait")) {
    auto wait = parse_duration(*text);
    if (!wait || wait.value() > longest_wait)
      return error{ec::invalid_argument,
                   "'wait' must be a time up to 60s, such as 10s"};
    patience = wait.value();
  }
  auto request = ask_submit(x);
  if (!request)
    return request.error();
  return stream_ptr{
    std::make_unique<submission>(x, std::move(request.value()), patience)};
}

} // namespace

void add_submit_routes(std::vector<route>& xs) {
  auto add = [&](auto path, auto operation, auto serve) -> route& {
    auto& x = xs.emplace_back(
      route{"POST", path, operation, {}, body_use::required, serve});
    x.least = proto::OPERATOR;
    return x;
  };
  add("/v1/tasks", "submitTask", streaming{open_submission}).parameters
    = {{"wait"}};
  add("/v1/tasks/batch", "submitTasks",
      question{ask_submit_batch, answer_submit_batch});
}

} // namespace coppice::api
