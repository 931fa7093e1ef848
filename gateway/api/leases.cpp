// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"

namespace coppice::api {

namespace {

result<proto::Request> ask_lease(const call& x) {
  proto::Request request;
  auto& wanted = *request.mutable_lease_tasks();
  if (auto read = from_json(x.body, wanted); !read)
    return error{ec::invalid_argument,
                 "not a request for tasks in JSON: " + read.error().message};
  auto key = http::find_header(x.headers, "idempotency-key");
  if (!key.empty()) {
    if (!wanted.request_id().empty() && wanted.request_id() != key)
      return error{ec::invalid_argument,
                   "the header Idempotency-Key and requestId differ"};
    wanted.set_request_id(std::string{key});
  }
  // Each request has an id, so that it can be repeated and recalled.
  request.set_is_first(wanted.request_id().empty());
  if (request.is_first())
    wanted.set_request_id(make_idempotency_key());
  COPPICE_TRY(check_lease_request(wanted));
  return request;
}

http::response answer_lease(const call&, const proto::Reply& x) {
  return json(x.lease_tasks());
}

proto::Request recall_lease(const proto::Request& x) {
  proto::Request result;
  auto& recall = *result.mutable_lease_tasks();
  recall.set_client(x.lease_tasks().client());
  recall.set_request_id(x.lease_tasks().request_id());
  recall.set_queue(x.lease_tasks().queue());
  recall.set_product(x.lease_tasks().product());
  result.set_by(x.by());
  result.set_role(x.role());
  return result;
}

/// Reads the body into the message that *news* returns.
template <class F>
result<proto::Request> ask_news(const call& x, F news) {
  proto::Request request;
  request.mutable_client_lease()->set_lease(x.path.at("id"));
  auto& body = *news(*request.mutable_client_lease());
  // Progress may be empty.
  if (!x.body.empty())
    if (auto read = from_json(x.body, body); !read)
      return error{ec::invalid_argument,
                   "not a report on a lease in JSON: " + read.error().message};
  COPPICE_TRY(check_lease_news(request.client_lease()));
  return request;
}

result<proto::Request> ask_progress(const call& x) {
  return ask_news(x, [](auto& y) { return y.mutable_progress(); });
}

result<proto::Request> ask_checkpoint(const call& x) {
  return ask_news(x, [](auto& y) { return y.mutable_checkpoint(); });
}

result<proto::Request> ask_lease_outputs(const call& x) {
  return ask_news(x, [](auto& y) { return y.mutable_outputs(); });
}

result<proto::Request> ask_finish(const call& x) {
  return ask_news(x, [](auto& y) { return y.mutable_finish(); });
}

http::response answer_news(const call&, const proto::Reply& x) {
  return json(x.client_lease());
}

} // namespace

void add_lease_routes(std::vector<route>& xs) {
  auto add = [&](auto path, auto operation, body_use body, question x) {
    xs.push_back({"POST", path, operation, {}, body, x});
    xs.back().least = proto::OPERATOR;
  };
  add("/v1/leases", "leaseTasks", body_use::required,
      {ask_lease, answer_lease, false, recall_lease});
  add("/v1/leases/{id}/progress", "reportProgress", body_use::optional,
      {ask_progress, answer_news});
  add("/v1/leases/{id}/checkpoint", "saveCheckpoint", body_use::required,
      {ask_checkpoint, answer_news});
  add("/v1/leases/{id}/outputs", "attachOutputs", body_use::required,
      {ask_lease_outputs, answer_news});
  add("/v1/leases/{id}/finish", "finishLease", body_use::required,
      {ask_finish, answer_news});
}

} // namespace coppice::api
