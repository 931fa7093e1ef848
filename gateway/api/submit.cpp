// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/waiting.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/spec/spec_json.hpp"

#include <string>
#include <utility>

namespace coppice::api {

namespace {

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
  COPPICE_TRY(check_request(request));
  return request;
}

http::response answer_submit_batch(const call&, const proto::Reply& x) {
  return json(x.submit());
}

result<stream_ptr> open_submission(const call& x) {
  return submit_and_wait(x, ask_submit(x));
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
