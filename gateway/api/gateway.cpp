// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/description.hpp"
#include "gateway/api/handlers.hpp"
#include "proto/http.pb.h"

#include <string>

namespace coppice::api {

namespace {

http::response answer_health(const call&) {
  proto::Health x;
  x.set_status("ok");
  return json(x);
}

http::response answer_description(const call&) {
  return {200, "application/json", {}, std::string{description()}};
}

http::response answer_me(const call& x) {
  proto::Me me;
  me.set_name(x.by);
  me.set_role(x.role);
  return json(me);
}

result<proto::Request> ask_sign_in(const call& x) {
  proto::Request request;
  request.mutable_sign_in()->set_open(std::string{bearer_token(x.headers)});
  return request;
}

result<proto::Request> ask_sign_out(const call& x) {
  proto::Request request;
  request.mutable_sign_in()->set_close(std::string{bearer_token(x.headers)});
  return request;
}

http::response answer_sign_in(const call&, const proto::Reply& x) {
  auto out = json(x.token());
  out.headers.emplace_back("Cache-Control", "no-store");
  return out;
}

result<proto::Request> ask_ready(const call&) {
  proto::Request request;
  request.mutable_shards();
  return request;
}

http::response answer_ready(const call&, const proto::Reply& x) {
  proto::Health health;
  if (x.has_error())
    health.add_notes(x.error().message());
  else if (x.shards().shards().empty())
    health.add_notes("no group of the cluster is known");
  for (auto& shard : x.shards().shards())
    if (shard.leader().empty())
      health.add_notes(shard.group() + " has no known leader");
  if (!x.shards().lost_data().empty())
    health.add_notes(x.shards().lost_data());
  auto ready = health.notes().empty();
  // With these troubles it still answers, and services do not need its disk.
  for (auto& trouble : x.shards().troubles())
    health.add_notes("the connected manager reports: " + trouble);
  health.set_status(ready ? "ok" : "unavailable");
  return json(health, ready ? 200 : 503);
}

} // namespace

void add_gateway_routes(std::vector<route>& xs) {
  auto add = [&](auto path, auto operation, auto serve) {
    xs.push_back({"GET", path, operation, {}, body_use::none, serve});
  };
  add("/healthz", "getHealth", own_answer{answer_health});
  xs.back().least = proto::TOKEN_ROLE_UNKNOWN;
  add("/readyz", "getReadiness", question{ask_ready, answer_ready, true});
  xs.back().least = proto::TOKEN_ROLE_UNKNOWN;
  add("/metrics", "getMetrics", own_news::metrics);
  add("/v1/traffic", "getTraffic", own_news::traffic);
  add("/v1/changes", "followChanges", own_news::changes);
  add("/v1/me", "getMe", own_answer{answer_me});
  xs.push_back({"POST",
                "/v1/sign-in",
                "signIn",
                {},
                body_use::none,
                question{ask_sign_in, answer_sign_in}});
  xs.back().takes_links = true;
  xs.push_back({"DELETE",
                "/v1/sign-in",
                "signOut",
                {},
                body_use::none,
                question{ask_sign_out, answer_sign_in}});
  add("/v1/openapi.json", "getDescription", own_answer{answer_description});
}

} // namespace coppice::api
