// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/share/usage_query.hpp"
#include "runtime/text/duration.hpp"

namespace coppice::api {

namespace {

/// Builds the cluster request for the route that lists products.
result<proto::Request> ask_products(const call&) {
  proto::Request request;
  request.mutable_products()->set_with_held(true);
  return request;
}

http::response answer_products(const call&, const proto::Reply& x) {
  return json(x.products());
}

/// Builds the cluster request for the route that shows one product.
result<proto::Request> ask_product(const call& x) {
  proto::Request request;
  request.mutable_products()->add_names(x.path.at("product"));
  request.mutable_products()->set_with_held(true);
  return request;
}

http::response answer_product(const call& x, const proto::Reply& reply) {
  if (reply.products().products_size() == 1)
    return json(reply.products().products(0));
  return http::problem(
    {ec::not_found, "there is no product '" + x.path.at("product") + "'"});
}

/// Builds the cluster request for the route that reports usage.
result<proto::Request> ask_usage(const call& x) {
  auto given = [&](const char* name) {
    return std::optional<std::string>{x.parameter(name)};
  };
  proto::Request request;
  auto& usage = *request.mutable_usage()
    = COPPICE_TRY(to_request({given("since"), given("until"), given("month"),
                              given("by").value_or("product")},
                             wall_clock_ms()));
  usage.set_product(std::string{x.parameter("product").value_or("")});
  usage.set_owner(std::string{x.parameter("owner").value_or("")});
  return request;
}

http::response answer_usage(const call&, const proto::Reply& x) {
  return json(x.usage());
}

result<proto::Request> ask_people(const call&) {
  proto::Request request;
  request.mutable_people();
  return request;
}

http::response answer_people(const call&, const proto::Reply& x) {
  return json(x.people());
}

} // namespace

void add_product_routes(std::vector<route>& xs) {
  auto add = [&](auto path, auto operation, question x) {
    xs.push_back(
      {"GET", path, operation, {}, body_use::none, x, proto::VIEWER});
  };
  add("/v1/products", "listProducts", {ask_products, answer_products});
  add("/v1/products/{product}", "getProduct", {ask_product, answer_product});
  add("/v1/usage", "getUsage", {ask_usage, answer_usage});
  xs.back().parameters
    = {{"since"}, {"until"}, {"month"}, {"by"}, {"product"}, {"owner"}};
  add("/v1/people", "listPeople", {ask_people, answer_people});
  xs.back().least = proto::ADMIN;
}

} // namespace coppice::api
