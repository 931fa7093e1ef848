// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/body_types.hpp"
#include "gateway/api/routes.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/http/router.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/task_token.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace coppice::api {

namespace {

http::router make_router() {
  std::vector<http::route_pattern> patterns;
  for (auto& x : routes())
    patterns.push_back({x.method, x.path});
  return http::router{std::move(patterns)};
}

/// Finds a route, also if the `{id}` of a task spans several segments, as in
/// /v1/tasks/3.1.13/price/5/logs. The last segment belongs to the route if it
/// can.
std::variant<http::route_match, http::route_miss>
find_route(const http::router& router, std::string_view method,
           std::vector<std::string> path) {
  auto join_id = [&] {
    path[2] += '/' + path[3];
    path.erase(path.begin() + 3);
  };
  constexpr std::array<std::string_view, 5> of_tasks{
    "tasks", "files", "archives", "checkpoints", "folders"};
  if (path.size() < 4 || path[0] != "v1"
      || std::ranges::count(of_tasks, path[1]) == 0 || path.back().empty()
      || path[2].empty())
    return router.find(method, path);
  while (path.size() > 4)
    join_id();
  auto found = router.find(method, path);
  auto* miss = std::get_if<http::route_miss>(&found);
  if (miss == nullptr || !miss->allowed.empty())
    return found;
  join_id();
  return router.find(method, path);
}

http::response refuse_miss(const http::route_miss& x) {
  if (x.allowed.empty())
    return http::problem(
      404, "not_found",
      "there is nothing at this path; GET /v1/openapi.json lists all paths");
  auto methods = join(x.allowed, ", ");
  auto result = http::problem(405, "method_not_allowed",
                              "this path only supports " + methods);
  result.headers.emplace_back("Allow", methods);
  return result;
}

std::string known_parameters(const route& x) {
  auto names = join(x.parameters, ", ", [](auto& y) { return y.name; });
  return names.empty() ? "this path takes no parameters" : "use " + names;
}

std::optional<error> check_query(const route& what,
                                 const http::query_list& query) {
  for (auto& parameter : query) {
    auto& name = parameter.first;
    auto known = std::find_if(what.parameters.begin(), what.parameters.end(),
                              [&](auto& x) { return x.name == name; });
    if (known == what.parameters.end())
      return error{ec::invalid_argument,
                   "'" + name + "' is not a parameter of this path; "
                     + known_parameters(what)};
    auto times = std::count_if(query.begin(), query.end(),
                               [&](auto& x) { return x.first == name; });
    if (times > 1 && !known->repeats)
      return error{ec::invalid_argument, "'" + name + "' is given twice"};
  }
  return std::nullopt;
}

std::optional<http::response> check_body(const route& what,
                                         const http::request& x) {
  if (what.body == body_use::none && !x.body.empty())
    return http::problem(400, "invalid_argument", "this path takes no body");
  if (what.body == body_use::required && x.body.empty())
    return http::problem(400, "invalid_argument", "the body is missing");
  // Only types that no HTML form can send.
  if (!x.body.empty() && !has_content_type(x.headers, "application/json")
      && !has_raw_body(what, x.headers))
    return http::problem(415, "unsupported_media_type",
                         "the Content-Type of the body must be"
                         " application/json");
  return std::nullopt;
}

/// Metrics and traffic are about everybody's work, and pass no manager's check.
bool admits_members(const route& what) {
  auto* news = std::get_if<own_news>(&what.serve);
  return what.least != proto::ADMIN && (!news || *news == own_news::changes);
}

bool is_probe(const route& what) {
  auto* how = std::get_if<question>(&what.serve);
  return how != nullptr && how->is_probe;
}

} // namespace

std::optional<std::string_view> call::parameter(std::string_view name) const {
  for (auto& [key, value] : query)
    if (key == name)
      return value;
  return std::nullopt;
}

std::variant<routed_call, http::response>
route_request(http::request&& x, const token_book* known, int64_t now_ms) {
  static const auto router = make_router();
  auto target = http::parse_target(x.target);
  if (!target) {
    auto refused = admit(x, known, now_ms, proto::VIEWER, true);
    return refused ? std::move(*refused) : http::problem(target.error());
  }
  auto found = find_route(router, x.method, target.value().segments);
  // A client that may see nothing must not learn which paths exist, either.
  if (auto* miss = std::get_if<http::route_miss>(&found)) {
    auto refused = admit(x, known, now_ms, proto::VIEWER, true);
    return refused ? std::move(*refused) : refuse_miss(*miss);
  }
  auto& match = std::get<http::route_match>(found);
  auto& what = routes()[match.route];
  auto refuse = [&](http::response why) {
    why.operation = what.operation;
    return why;
  };
  auto least
    = what.takes_links && known && known->is_link(bearer_token(x.headers))
        ? proto::TOKEN_ROLE_UNKNOWN
        : what.least;
  if (auto refused = admit(x, known, now_ms, least, admits_members(what)))
    return refuse(std::move(*refused));
  if (auto bad = check_query(what, target.value().query))
    return refuse(http::problem(*bad));
  if (auto bad = check_body(what, x))
    return refuse(std::move(*bad));
  auto body = has_raw_body(what, x.headers)
                ? result<std::string>{std::move(x.body)}
                : read_user_text(std::move(x.body), "the body");
  if (!body)
    return refuse(http::problem(body.error()));
  // Probes are answered before the tokens are known.
  auto by = author_of(x, known);
  auto role = least == proto::TOKEN_ROLE_UNKNOWN ? proto::TOKEN_ROLE_UNKNOWN
                                                 : role_of(x, known, now_ms);
  if (role == proto::TOKEN_ROLE_UNKNOWN)
    by.clear();
  auto token = task_token_of(x);
  auto is_task = !token.empty() && known && !known->name_of(token).empty();
  routed_call result{&what,
                     {std::move(match.values), std::move(target.value().query),
                      std::move(x.headers), std::move(body.value()),
                      std::move(by), role, x.is_http_1_0,
                      is_task ? task_in_token(token) : ""}};
  if (!known && is_probe(what)) {
    proto::Reply reply;
    reply.mutable_error()->set_message(tokens_unknown);
    return refuse(std::get<question>(what.serve).answer(result.x, reply));
  }
  return result;
}

} // namespace coppice::api
