// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/preconditions.hpp"

#include "gateway/api/handlers.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/text/strings.hpp"

#include <string>

namespace coppice::api {

namespace {

/// The version of a retry is that of its preview.
result<proto::Request> read_task_version(const call& x, bool is_retry) {
  if (is_retry)
    return ask_retry_preview(x);
  proto::Request request;
  request.mutable_get()->add_ids(COPPICE_TRY(task(x)));
  request.mutable_get()->set_full(true);
  return request;
}

proto::Shown find_shown_task(const call&, const proto::Reply& x) {
  return !x.retry().items().empty() ? x.retry().items(0).shown()
         : !x.get().items().empty() ? x.get().items(0).task().shown()
                                    : proto::Shown{};
}

/// Returns "node:NAME" or "service:NAME".
std::string target_of_action(const call& x) {
  if (auto node = x.path.find("node"); node != x.path.end())
    return "node:" + node->second;
  if (auto service = x.path.find("name"); service != x.path.end())
    return "service:" + service->second;
  proto::RegenerateRequest body;
  return from_json(x.body, body) ? body.target() : "";
}

result<proto::Request> read_target_version(const call& x) {
  proto::Request request;
  if (auto target = target_of_action(x); target.starts_with("node:"))
    request.mutable_nodes();
  else if (target.starts_with("service:"))
    request.mutable_services();
  else
    return error{ec::invalid_argument,
                 "with If-Match, the target must be node:NAME or service:NAME"};
  return request;
}

proto::Shown find_shown_target(const call& x, const proto::Reply& reply) {
  auto target = target_of_action(x);
  for (auto& node : reply.nodes().nodes())
    if (target == "node:" + node.name())
      return node.shown();
  for (auto& row : reply.services().services())
    if (target == "service:" + row.spec().name())
      return row.shown();
  return {};
}

template <bool IsFlow>
result<proto::Request> read_definition_version(const call& x) {
  proto::Request request;
  auto name = x.path.at("product") + "/" + x.path.at("name");
  if (IsFlow)
    request.mutable_flows()->add_names(name);
  else
    request.mutable_triggers()->add_names(name);
  return request;
}

/// The version of a flow is its revision.
proto::Shown find_shown_definition(const call&, const proto::Reply& x) {
  proto::Shown out;
  if (!x.triggers().triggers().empty()) {
    auto& item = x.triggers().triggers(0);
    out.set_version(item.shown().version());
    out.set_state(item.definition().paused() ? item.shown().state() : "");
  } else if (!x.flows().flows().empty()) {
    out.set_version(std::to_string(x.flows().flows(0).definition().revision()));
  }
  return out;
}

precondition precondition_of(const route& x) {
  if (x.method == "GET" || x.method == "PUT")
    return {};
  if (x.path.starts_with("/v1/tasks/{id}/"))
    return {x.operation == "retryTask"
              ? +[](const call& y) {
                  return read_task_version(y, !y.parameter("latest"));
                }
              : +[](const call& y) {
                  return read_task_version(y, y.parameter("retry") == "true");
                },
            find_shown_task};
  if (x.path.starts_with("/v1/nodes/") || x.path.starts_with("/v1/services/")
      || x.path == "/v1/regenerations")
    return {read_target_version, find_shown_target};
  if (x.path.starts_with("/v1/flows/"))
    return {read_definition_version<true>, find_shown_definition};
  if (x.path.starts_with("/v1/triggers/"))
    return {read_definition_version<false>, find_shown_definition};
  return {};
}

std::string_view expected_version(const call& x) {
  return trim(http::find_header(x.headers, "if-match"), "\" ");
}

/// Returns the part of a version that matters to an action. New options mean
/// the same in every state of a task, so only its last change counts for them.
std::string_view relevant_part(const routed_call& x, std::string_view version) {
  auto sets_options = x.what->operation == "setTaskOptions"
                      || x.what->operation == "changeTask";
  return sets_options ? version.substr(version.find('/') + 1) : version;
}

} // namespace

bool has_precondition(const routed_call& x) {
  return x.what->object.ask != nullptr && !expected_version(x.x).empty()
         && expected_version(x.x) != "*";
}

std::optional<http::response> check_precondition(const routed_call& x,
                                                 const proto::Reply& reply) {
  if (reply.has_error())
    return refused(reply.error());
  auto found = x.what->object.find(x.x, reply);
  if (relevant_part(x, found.version())
      == relevant_part(x, expected_version(x.x)))
    return std::nullopt;
  return http::problem(
    412, "changed",
    "nothing was done, because it "
      + (found.version().empty() ? "does not exist any more"
         : found.state().empty()
           ? "has changed meanwhile"
           : "has changed meanwhile; its state is now: " + found.state()));
}

void add_preconditions(std::vector<route>& xs) {
  for (auto& x : xs)
    x.object = precondition_of(x);
}

} // namespace coppice::api
