// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/http/problem.hpp"
#include "proto/http.pb.h"
#include "runtime/json/proto_json.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <string>

namespace coppice::api {

namespace {

// -- nodes --------------------------------------------------------------------

result<proto::Request> ask_nodes(const call& x) {
  COPPICE_TRY(flag(x, "stale"));
  proto::Request request;
  request.mutable_nodes();
  return request;
}

http::response answer_nodes(const call&, const proto::Reply& x) {
  return json(x.nodes());
}

http::response answer_node(const call& x, const proto::Reply& reply) {
  auto& name = x.path.at("node");
  for (auto& node : reply.nodes().nodes())
    if (node.name() == name)
      return json(node);
  return http::problem({ec::not_found, "there is no node '" + name + "'"});
}

result<proto::Request> ask_drain(const call& x) {
  proto::DrainOptions options;
  if (!x.body.empty())
    if (auto read = from_json(x.body, options); !read)
      return error{ec::invalid_argument, "not the options of a drain in JSON: "
                                           + read.error().message};
  proto::Request request;
  request.mutable_drain()->set_node(x.path.at("node"));
  auto deadline = to_milliseconds(options.deadline());
  request.mutable_drain()->set_deadline_ms(deadline.count());
  return request;
}

http::response answer_drain(const call&, const proto::Reply& x) {
  return json(x.drain());
}

result<proto::Request> ask_release(const call& x) {
  proto::Request request;
  request.mutable_release()->set_node(x.path.at("node"));
  return request;
}

http::response answer_release(const call&, const proto::Reply& x) {
  return json(x.release());
}

result<proto::Request> ask_forget(const call& x) {
  proto::Request request;
  request.mutable_forget_node()->set_node(x.path.at("node"));
  return request;
}

http::response answer_forget(const call&, const proto::Reply&) {
  return {204, {}, {}, {}};
}

result<proto::Request> ask_tree(const call& x) {
  proto::Request request;
  request.mutable_tree()->set_node(x.path.at("node"));
  request.mutable_tree()->set_watch(true);
  return request;
}

http::response answer_tree(const call&, const proto::Reply& x) {
  return json(x.tree());
}

// -- managers -----------------------------------------------------------------

result<proto::Request> ask_managers(const call&) {
  proto::Request request;
  request.mutable_managers();
  return request;
}

http::response answer_managers(const call&, const proto::Reply& x) {
  return json(x.managers());
}

result<proto::Request> ask_shards(const call& x) {
  COPPICE_TRY(flag(x, "stale"));
  proto::Request request;
  request.mutable_shards();
  return request;
}

http::response answer_shards(const call&, const proto::Reply& x) {
  return json(x.shards());
}

// -- events -------------------------------------------------------------------

result<proto::Event::Kind> parse_kind(std::string_view text) {
  std::string names;
  auto& all = *proto::Event::Kind_descriptor();
  for (auto i = 1; i < all.value_count(); ++i) {
    auto name = to_lower(all.value(i)->name());
    if (text == name || text == all.value(i)->name())
      return static_cast<proto::Event::Kind>(all.value(i)->number());
    names += (names.empty() ? "" : ", ") + name;
  }
  return error{ec::invalid_argument, in_quotes(text)
                                       + " is not a kind of event; use one of "
                                       + names};
}

result<proto::Request> ask_events(const call& x) {
  proto::Request request;
  auto after = COPPICE_TRY(number(x, "after", 4'000'000'000));
  auto limit = COPPICE_TRY(number(x, "limit", 1'000));
  auto before = COPPICE_TRY(number(x, "before", 4'000'000'000));
  auto& events = *request.mutable_events();
  events.set_after(after);
  events.set_before(before);
  events.set_limit(limit);
  events.set_node(std::string{x.parameter("node").value_or("")});
  events.set_text(to_valid_utf8(trim(x.parameter("text").value_or(""), " \t")));
  for (auto& [name, value] : x.query) {
    if (name != "kind")
      continue;
    events.add_kinds(COPPICE_TRY(parse_kind(value)));
  }
  return request;
}

http::response answer_events(const call&, const proto::Reply& x) {
  return json(x.events());
}

} // namespace

void add_node_routes(std::vector<route>& xs) {
  auto add = [&](auto method, auto path, auto operation, question x) {
    xs.push_back({method, path, operation, {}, body_use::none, x});
  };
  add("GET", "/v1/nodes", "listNodes", {ask_nodes, answer_nodes});
  xs.back().parameters = {{"stale"}};
  add("GET", "/v1/nodes/{node}", "getNode", {ask_nodes, answer_node});
  xs.back().parameters = {{"stale"}};
  add("DELETE", "/v1/nodes/{node}", "forgetNode", {ask_forget, answer_forget});
  xs.back().least = proto::ADMIN;
  add("POST", "/v1/nodes/{node}/drain", "drainNode", {ask_drain, answer_drain});
  xs.back().body = body_use::optional;
  xs.back().least = proto::OPERATOR;
  add("POST", "/v1/nodes/{node}/release", "releaseNode",
      {ask_release, answer_release});
  xs.back().least = proto::OPERATOR;
  add("GET", "/v1/nodes/{node}/tree", "getParts", {ask_tree, answer_tree});
  add("GET", "/v1/managers", "listManagers", {ask_managers, answer_managers});
  add("GET", "/v1/shards", "listShards", {ask_shards, answer_shards});
  xs.back().parameters = {{"stale"}};
  add("GET", "/v1/events", "listEvents", {ask_events, answer_events});
  xs.back().parameters
    = {{"after"}, {"before"}, {"limit"}, {"kind", true}, {"node"}, {"text"}};
}

} // namespace coppice::api
