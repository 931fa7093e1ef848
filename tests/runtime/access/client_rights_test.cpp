// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/client_rights.hpp"

#include "runtime/access/identity.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <set>
#include <string>

using namespace coppice;

namespace {

proto::Identity client_with(proto::TokenRole role) {
  proto::Identity x;
  x.set_kind(proto::Identity::CLIENT);
  x.set_name("ann");
  x.set_role(role);
  return x;
}

using names = std::set<std::string>;

names allowed_to(proto::TokenRole role) {
  names out;
  auto* kinds = proto::Request::descriptor()->FindOneofByName("kind");
  for (auto i = 0; i < kinds->field_count(); ++i) {
    proto::Request x;
    proto::Request::GetReflection()->MutableMessage(&x, kinds->field(i));
    if (admit_request(client_with(role), x))
      out.insert(kinds->field(i)->name());
  }
  return out;
}

} // namespace

CAF_TEST(each role may send these requests and no others) {
  names may;
  CAF_CHECK(allowed_to(proto::TOKEN_ROLE_UNKNOWN) == may);
  may.insert({"list",     "get",         "explain",       "log",
              "nodes",    "counts",      "managers",      "products",
              "events",   "services",    "regenerations", "history",
              "tree",     "service_log", "node_tasks",    "flows",
              "triggers", "firings",     "shards",        "credentials",
              "renew",    "read_files",  "outputs",       "task_regenerations",
              "usage",    "sign_in",     "series",        "environments",
              "caller",   "resolve"});
  CAF_CHECK(allowed_to(proto::VIEWER) == may);
  may.insert({"submit",         "cancel",         "retry",
              "retry_latest",   "hold",           "lease_tasks",
              "client_lease",   "release",        "drain",
              "service",        "regenerate",     "change_flows",
              "fire",           "emit",           "start_flow",
              "store_files",    "folder",         "regenerate_task",
              "remove_outputs", "change",         "checkpoint",
              "attach",         "attach_service", "remove_environment",
              "find_work",      "preview_retry",  "list_action"});
  CAF_CHECK(allowed_to(proto::OPERATOR) == may);
  may.insert({"forget_node", "manager", "backup", "bind", "tokens", "token",
              "part", "stop_node", "stop", "invite", "trust", "limits",
              "people", "person"});
  CAF_CHECK(allowed_to(proto::ADMIN) == may);
}

CAF_TEST(a client signs in only as itself) {
  proto::Request x;
  *x.mutable_sign_in()->mutable_holder() = client_with(proto::ADMIN);
  CAF_REQUIRE(admit_request(client_with(proto::VIEWER), x));
  CAF_CHECK(x.sign_in().holder().role() == proto::VIEWER);
}

CAF_TEST(a client cannot speak for a node or for somebody else) {
  auto admin = client_with(proto::ADMIN);
  proto::Request x;
  x.mutable_services();
  x.set_by("bob");
  CAF_CHECK(admit_request(admin, x) && x.by() == "client ann");
  x.set_group("cluster");
  CAF_CHECK(!admit_request(admin, x));
  x.clear_group();
  x.mutable_services()->set_node("w");
  CAF_CHECK(!admit_request(admin, x));
}

CAF_TEST(a viewer sees the names of variables but not their values) {
  proto::TaskSpec task;
  (*task.mutable_exec()->mutable_env())["SLURM_JWT"] = "hunter2";
  proto::ServiceSpec service;
  (*service.mutable_environment())["SLURM_JWT"] = "hunter2";
  std::array<proto::Reply, 5> replies;
  *replies[0].mutable_list()->add_tasks()->mutable_spec() = task;
  auto& run = *replies[1].mutable_explain()->mutable_task()->mutable_spec();
  *run.mutable_flow()->add_flows()->add_jobs()->mutable_task() = task;
  auto& trigger = *replies[2].mutable_triggers()->add_triggers();
  *trigger.mutable_definition()->mutable_trigger()->mutable_task() = task;
  *replies[3].mutable_services()->add_services()->mutable_spec() = service;
  auto& row = *replies[4].mutable_services()->add_services();
  *row.mutable_deploy()->mutable_good()->mutable_spec() = service;
  for (auto& x : replies) {
    auto has = [&](const char* text) {
      return x.SerializeAsString().find(text) != std::string::npos;
    };
    censor_reply(proto::OPERATOR, x);
    CAF_CHECK(has("hunter2"));
    censor_reply(proto::VIEWER, x);
    CAF_CHECK(has("SLURM_JWT") && !has("hunter2"));
  }
}

CAF_TEST(an identity has one spelling) {
  auto uri = to_uri(client_with(proto::ADMIN));
  CAF_CHECK(uri == "coppice:client:ann:admin:0");
  CAF_CHECK(to_uri(identity_in(uri)) == uri);
  for (auto* text : {"", "coppice:client:ann::0", "coppice:worker:w:admin:0",
                     "coppice:client:ann:admin:0:", "x:worker:w::0"})
    CAF_CHECK(identity_in(text).kind() == proto::Identity::STRANGER);
}

CAF_TEST(revocations are found in any order and never shortened) {
  proto::TrustRow trust;
  proto::Revocation x;
  for (auto [name, until] : {std::pair{"m", 5}, {"z", 6}, {"a", 7}, {"m", 3}}) {
    x.set_name(name);
    x.set_until_ms(until);
    add_revocation(trust, x);
  }
  CAF_CHECK(revoked_until(trust, "m") == 5 && revoked_until(trust, "z") == 6);
  CAF_CHECK(revoked_until(trust, "a") == 7 && revoked_until(trust, "b") == 0);
}
