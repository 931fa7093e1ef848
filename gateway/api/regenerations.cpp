// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "runtime/json/proto_json.hpp"

#include <string>

namespace coppice::api {

namespace {

result<proto::Request> ask_regenerations(const call& x) {
  auto limit = COPPICE_TRY(number(x, "limit", 1'000));
  proto::Request request;
  auto& what = *request.mutable_regenerations();
  what.set_limit(limit);
  what.set_of(std::string{x.parameter("of").value_or("")});
  return request;
}

http::response answer_regenerations(const call&, const proto::Reply& x) {
  return json(x.regenerations());
}

result<proto::Request> ask_regenerate(const call& x) {
  proto::Request request;
  if (auto read = from_json(x.body, *request.mutable_regenerate()); !read)
    return error{ec::invalid_argument,
                 "not a regeneration in JSON: " + read.error().message};
  return request;
}

http::response answer_regenerate(const call&, const proto::Reply& x) {
  return json(x.regenerate(), 201);
}

result<proto::Request> ask_vital_history(const call& x) {
  auto points = COPPICE_TRY(number(x, "points", 100'000));
  proto::Request request;
  auto& what = *request.mutable_history();
  what.set_of(std::string{x.parameter("of").value_or("")});
  what.set_vital(std::string{x.parameter("vital").value_or("")});
  what.set_points(points);
  return request;
}

http::response answer_vital_history(const call&, const proto::Reply& x) {
  return json(x.history());
}

} // namespace

void add_regeneration_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, question x) -> route& {
    return xs.emplace_back(
      route{method, path, operation, {}, body_use::none, x});
  };
  add("GET", "/v1/regenerations", "listRegenerations",
      {ask_regenerations, answer_regenerations})
    .parameters = {{"of"}, {"limit"}};
  auto& regenerate = add("POST", "/v1/regenerations", "regenerate",
                         {ask_regenerate, answer_regenerate});
  regenerate.body = body_use::required;
  regenerate.least = proto::OPERATOR;
  add("GET", "/v1/history", "getHistory",
      {ask_vital_history, answer_vital_history})
    .parameters = {{"of"}, {"vital"}, {"points"}};
}

} // namespace coppice::api
