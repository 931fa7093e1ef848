// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/access/client_rights.hpp"

#include <string>
#include <utility>

namespace coppice::api {

namespace {

result<proto::Request> ask_services(const call&) {
  proto::Request request;
  request.mutable_services();
  return request;
}

http::response answer_services(const call&, const proto::Reply& x) {
  auto services = x.services();
  for (auto& row : *services.mutable_services())
    row = without_secrets(std::move(row));
  return json(services);
}

http::response answer_service(const call& x, const proto::Reply& reply) {
  auto& name = x.path.at("name");
  for (auto& row : reply.services().services())
    if (row.spec().name() == name)
      return json(without_secrets(row));
  return http::problem({ec::not_found, "there is no service '" + name + "'"});
}

result<proto::Request> ask_move(const call& x) {
  auto afresh = COPPICE_TRY(flag(x, "afresh"));
  proto::Request request;
  request.mutable_service()->set_afresh(afresh);
  request.mutable_service()->set_move(x.path.at("name"));
  return request;
}

template <bool Starts>
result<proto::Request> ask_start_or_stop(const call& x) {
  proto::Request request;
  if (Starts)
    request.mutable_service()->set_start(x.path.at("name"));
  else
    request.mutable_service()->set_stop(x.path.at("name"));
  return request;
}

http::response answer_service_change(const call&, const proto::Reply& x) {
  return json(without_secrets(x.service().service()));
}

} // namespace

void add_service_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, question x) {
    xs.push_back({method, path, operation, {}, body_use::none, x});
  };
  add("GET", "/v1/services", "listServices", {ask_services, answer_services});
  add("GET", "/v1/services/{name}", "getService",
      {ask_services, answer_service});
  xs.push_back({"GET",
                "/v1/services/{name}/logs",
                "getServiceLogs",
                {{"instance"}, {"node"}, {"tail"}, {"follow"}},
                body_use::none,
                streaming{open_service_output}});
  add("POST", "/v1/services/{name}/move", "moveService",
      {ask_move, answer_service_change});
  xs.back().least = proto::OPERATOR;
  xs.back().parameters = {{"afresh"}};
  add("POST", "/v1/services/{name}/start", "startService",
      {ask_start_or_stop<true>, answer_service_change});
  xs.back().least = proto::OPERATOR;
  add("POST", "/v1/services/{name}/stop", "stopService",
      {ask_start_or_stop<false>, answer_service_change});
  xs.back().least = proto::OPERATOR;
}

} // namespace coppice::api
