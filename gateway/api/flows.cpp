// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/waiting.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/idempotency_key.hpp"

#include <string>
#include <utility>

namespace coppice::api {

namespace {

std::string flow_name(const call& x) {
  return x.path.at("product") + "/" + x.path.at("name");
}

result<proto::Request> ask_flows(const call&) {
  proto::Request request;
  request.mutable_flows();
  return request;
}

http::response answer_flows(const call&, const proto::Reply& x) {
  return json(x.flows());
}

result<proto::Request> ask_flow(const call& x) {
  proto::Request request;
  request.mutable_flows()->add_names(flow_name(x));
  return request;
}

http::response answer_flow(const call& x, const proto::Reply& reply) {
  // The flows that it runs follow it.
  if (reply.flows().flows().empty()
      || reply.flows().flows(0).definition().flow().name() != flow_name(x))
    return http::problem({ec::not_found, "there is no flow " + flow_name(x)});
  return json(reply.flows().flows(0).definition());
}

result<proto::Request> ask_put(const call& x) {
  proto::Request request;
  auto& flow = *request.mutable_change_flows()->mutable_change()->add_put();
  if (auto read = from_json(x.body, flow); !read)
    return error{ec::invalid_argument,
                 "not a flow in JSON: " + read.error().message};
  if (!flow.name().empty() && flow.name() != flow_name(x))
    return error{ec::invalid_argument,
                 "the flow name in the body differs from the name in the path"};
  flow.set_name(flow_name(x));
  return request;
}

result<proto::Request> ask_delete(const call& x) {
  proto::Request request;
  request.mutable_change_flows()->mutable_change()->add_remove(flow_name(x));
  return request;
}

http::response answer_change(const call&, const proto::Reply& x) {
  return json(x.change_flows());
}

result<proto::Request> ask_start(const call& x) {
  proto::Request request;
  auto& start = *request.mutable_start_flow();
  if (auto read = x.body.empty() ? ok() : from_json(x.body, start); !read)
    return error{ec::invalid_argument,
                 "not parameters in JSON: " + read.error().message};
  // Managers that do not know the field "flow" must not find a name.
  start.set_name(start.has_flow() ? "" : flow_name(x));
  if (start.has_flow())
    start.mutable_flow()->set_name(flow_name(x));
  if (auto key = key_in_header(x); !key.empty())
    start.set_idempotency_key(key);
  // Retries are safe only with a key.
  if (start.idempotency_key().empty())
    start.set_idempotency_key(make_idempotency_key());
  return request;
}

result<stream_ptr> open_start(const call& x) {
  return submit_and_wait(x, ask_start(x));
}

} // namespace

void add_flow_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, body_use body,
                 question x) {
    auto& added = xs.emplace_back(route{method, path, operation, {}, body, x});
    if (added.method != "GET")
      added.least = proto::OPERATOR;
  };
  constexpr auto one = "/v1/flows/{product}/{name}";
  add("GET", "/v1/flows", "listFlows", body_use::none,
      {ask_flows, answer_flows});
  add("GET", one, "getFlow", body_use::none, {ask_flow, answer_flow});
  add("PUT", one, "putFlow", body_use::required, {ask_put, answer_change});
  add("DELETE", one, "deleteFlow", body_use::none, {ask_delete, answer_change});
  xs.push_back({"POST",
                "/v1/flows/{product}/{name}/runs",
                "startFlow",
                {{"wait"}},
                body_use::optional,
                streaming{open_start},
                proto::OPERATOR});
}

} // namespace coppice::api
