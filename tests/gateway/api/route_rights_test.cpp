// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests which role may use which HTTP route, on the caller's objects and on
// those of others. A new route needs a row here. Ownership of a definition or a
// service is checked where the change is applied; members_trial.py tests that.

#include "gateway/api/access.hpp"
#include "runtime/access/token_rules.hpp"
#include "tests/gateway/api/route_calls.hpp"
#include "tests/runtime/members/member_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <set>
#include <string>
#include <variant>

using namespace coppice;
using namespace coppice::test;

namespace {

struct route_row {
  const char* method;
  /// `target` and `body` may contain the placeholders of
  /// `member_fixture::fill`.
  const char* target;
  /// The lowest role, apart from MEMBER, that may use the route.
  proto::TokenRole min_role;
  /// The objects on which a MEMBER may use the route.
  reach member;
  const char* body = "";
};

constexpr auto viewer = proto::VIEWER;
constexpr auto op = proto::OPERATOR;
constexpr auto admin = proto::ADMIN;

#define TASK_WITH_TREE                                                         \
  R"({"kind": "exec", "exec": {"argv": ["true"], "files": {"inputs": [{"path": "a", "tree": "TREE"}]}}})"

// clang-format off
constexpr route_row route_rows[] = {
  {"POST", "/v1/tasks", op, reach::products, TASK_WITH_TREE},
  {"POST", "/v1/tasks/batch", op, reach::products, R"({"tasks": [)" TASK_WITH_TREE "]}"},
  {"GET", "/v1/tasks", viewer, reach::anything},
  {"GET", "/v1/tasks/counts", viewer, reach::anything},
  {"GET", "/v1/tasks/TASK", viewer, reach::anything},
  {"GET", "/v1/tasks/TASK/progress", viewer, reach::anything},
  {"GET", "/v1/tasks/TASK/explain", viewer, reach::products},
  {"GET", "/v1/tasks/TASK/usage", viewer, reach::products},
  {"GET", "/v1/tasks/TASK/logs", viewer, reach::products},
  {"GET", "/v1/tasks/TASK/jobs", viewer, reach::products},
  {"POST", "/v1/tasks/TASK/cancel", op, reach::own},
  {"POST", "/v1/tasks/TASK/retry", op, reach::own},
  {"POST", "/v1/tasks/TASK/pause", op, reach::own},
  {"POST", "/v1/tasks/TASK/resume", op, reach::own},
  {"POST", "/v1/tasks/TASK/approve", op, reach::own},
  {"POST", "/v1/tasks/TASK/reject", op, reach::own},
  {"POST", "/v1/tasks/TASK/change", op, reach::own, R"({"priority": 1})"},
  {"POST", "/v1/tasks/TASK/options", op, reach::own, R"({"options": ["priority=1"]})"},
  {"GET", "/v1/tasks/TASK/retry-preview", op, reach::own},
  {"POST", "/v1/tasks/cancel-waiting", op, reach::anything}, // Each of its steps is checked.
  {"POST", "/v1/tasks/retry-failed", op, reach::anything},
  {"POST", "/v1/tasks/cancel", op, reach::own, R"({"ids": ["TASK"]})"},
  {"POST", "/v1/tasks/retry", op, reach::own, R"({"ids": ["TASK"]})"},

  {"POST", "/v1/inputs?product=PRODUCT", op, reach::products, R"({"files": [{"path": "a"}]})"},
  {"POST", "/v1/inputs/chunks?product=PRODUCT", op, reach::products, R"({"chunks": ["YQ=="]})"},
  {"GET", "/v1/inputs/TREE/content?path=a", viewer, reach::anything}, // The answer is filtered.
  {"POST", "/v1/tables", op, reach::anything, R"({"data": "YQpi"})"},
  {"GET", "/v1/checkpoints/TASK", op, reach::own},
  {"GET", "/v1/checkpoints/TASK/content?path=a", op, reach::own},
  {"GET", "/v1/folders/TASK", op, reach::own},
  {"GET", "/v1/folders/TASK/content?path=a", op, reach::own},
  {"GET", "/v1/files/TASK", viewer, reach::products},
  {"GET", "/v1/files/TASK/content?path=a", viewer, reach::products},
  {"GET", "/v1/archives/TASK", viewer, reach::products},

  {"POST", "/v1/leases", op, reach::nothing, R"({"kinds": ["k"], "client": "c"})"},
  {"POST", "/v1/leases", op, reach::products, R"({"kinds": ["private-queue"], "client": "c", "queue": "q", "product": "PRODUCT"})"},
  {"POST", "/v1/leases/TASK.1/outputs", op, reach::own, R"({"id": "TREE"})"},
  {"POST", "/v1/leases/TASK.1/progress", op, reach::own},
  {"POST", "/v1/leases/TASK.1/checkpoint", op, reach::own, R"({"data": "YQ=="})"},
  {"POST", "/v1/leases/TASK.1/finish", op, reach::own, R"({"outcome": "SUCCEEDED"})"},

  {"GET", "/v1/flows", viewer, reach::anything},
  {"GET", "/v1/flows/PRODUCT/f", viewer, reach::anything},
  {"PUT", "/v1/flows/PRODUCT/f", op, reach::products, "{}"},
  {"DELETE", "/v1/flows/PRODUCT/f", op, reach::anything},
  {"POST", "/v1/flows/PRODUCT/f/runs", op, reach::products},
  {"GET", "/v1/triggers", viewer, reach::anything},
  {"GET", "/v1/triggers/PRODUCT/t", viewer, reach::anything},
  {"GET", "/v1/triggers/PRODUCT/t/next", viewer, reach::anything},
  {"GET", "/v1/triggers/PRODUCT/t/history", viewer, reach::products},
  {"GET", "/v1/triggers/PRODUCT/t/logs", viewer, reach::anything},
  {"PUT", "/v1/triggers/PRODUCT/t", op, reach::products, "{}"},
  {"DELETE", "/v1/triggers/PRODUCT/t", op, reach::anything},
  {"POST", "/v1/triggers/PRODUCT/t/fire", op, reach::products},
  {"POST", "/v1/triggers/PRODUCT/t/pause", op, reach::anything},
  {"POST", "/v1/triggers/PRODUCT/t/resume", op, reach::anything},
  {"GET", "/v1/calendars/c", viewer, reach::anything},
  {"PUT", "/v1/calendars/c", op, reach::anything, "{}"},
  {"DELETE", "/v1/calendars/c", op, reach::anything},
  {"GET", "/v1/events", viewer, reach::anything},
  {"POST", "/v1/events/e", op, reach::anything},

  {"POST", "/v1/services/SERVICE/start", op, reach::anything},
  {"POST", "/v1/services/SERVICE/stop", op, reach::anything},
  {"GET", "/v1/services", viewer, reach::anything},
  {"GET", "/v1/services/SERVICE", viewer, reach::anything},
  {"GET", "/v1/services/SERVICE/logs", viewer, reach::anything},
  {"POST", "/v1/services/SERVICE/move", op, reach::anything},
  {"GET", "/v1/traffic", viewer, reach::nothing},
  {"GET", "/metrics", viewer, reach::nothing},

  {"GET", "/v1/nodes", viewer, reach::anything},
  {"GET", "/v1/nodes/n", viewer, reach::anything},
  {"GET", "/v1/nodes/n/tree", viewer, reach::nothing},
  {"POST", "/v1/nodes/n/drain", op, reach::nothing},
  {"POST", "/v1/nodes/n/release", op, reach::nothing},
  {"DELETE", "/v1/nodes/n", admin, reach::nothing},
  {"GET", "/v1/regenerations", viewer, reach::anything},
  {"POST", "/v1/regenerations", op, reach::nothing, R"({"target": "node:n"})"},
  {"POST", "/v1/regenerations", op, reach::own, R"({"target": "SERVICE"})"},
  {"GET", "/v1/products", viewer, reach::anything},
  {"GET", "/v1/products/PRODUCT", viewer, reach::anything},
  {"GET", "/v1/usage", viewer, reach::anything},
  {"GET", "/v1/people", admin, reach::nothing},
  {"GET", "/v1/managers", viewer, reach::anything},
  {"GET", "/v1/shards", viewer, reach::anything},
  {"GET", "/v1/history", viewer, reach::anything},
  {"GET", "/v1/changes", viewer, reach::anything},
  {"GET", "/v1/me", viewer, reach::anything},
  {"POST", "/v1/sign-in", viewer, reach::anything},
  {"DELETE", "/v1/sign-in", viewer, reach::anything},
  {"GET", "/v1/openapi.json", viewer, reach::anything},
  {"GET", "/healthz", viewer, reach::anything},
  {"GET", "/readyz", viewer, reach::anything},
};
// clang-format on

struct route_fixture : member_fixture {
  /// Returns whether the user ann, with *role*, passes the authorization checks
  /// of the gateway and the DIRECTORY.
  bool may_call(proto::TokenRole role, const route_row& row,
                object_owner whose) {
    proto::TokensReply tokens;
    auto& token = *tokens.add_tokens();
    token.set_name("ann");
    token.set_role(role);
    token.set_hash(hash_token("secret"));
    const api::token_book book{tokens};
    auto routed = api::route_request(
      route_calls::make(row.method, fill(row.target, whose),
                        fill(row.body, whose),
                        {{"authorization", "Bearer secret"}}),
      &book, 0);
    if (auto* refused = std::get_if<http::response>(&routed)) {
      CAF_CHECK_EQUAL(refused->status, 403u);
      return false;
    }
    auto& call = std::get<api::routed_call>(routed);
    used.insert(call.what);
    auto request = first_request(call);
    return !request || may_use_objects(role, *request);
  }

  template <class T>
  static T value_of(result<T> x) {
    if (!x)
      CAF_FAIL(x.error().message);
    return std::move(x.value());
  }

  /// Returns the first request that a call sends to the cluster, or `nullopt`
  /// if the gateway responds without one.
  static std::optional<proto::Request>
  first_request(const api::routed_call& x) {
    if (auto* how = std::get_if<api::question>(&x.what->serve))
      return how->is_probe ? std::nullopt
                           : std::optional{value_of(how->ask(x.x))};
    if (auto* how = std::get_if<api::streaming>(&x.what->serve))
      return value_of(how->open(x.x))->next();
    return std::nullopt;
  }

  /// The routes that the test has called.
  std::set<const api::route*> used;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(route_rights_tests, route_fixture)

CAF_TEST(each route has a row and each role may do what that says) {
  for (auto& row : route_rows)
    for (auto whose : {own, colleague, foreign}) {
      CAF_MESSAGE(row.method << ' ' << fill(row.target, whose));
      for (auto role : {viewer, op, admin})
        CAF_CHECK_EQUAL(may_call(role, row, whose), role >= row.min_role);
      CAF_CHECK_EQUAL(may_call(proto::MEMBER, row, whose),
                      reaches(row.member, whose));
    }
  for (auto& x : api::routes())
    if (!used.contains(&x))
      CAF_FAIL(std::string{x.operation} << " has no row");
}

CAF_TEST_FIXTURE_SCOPE_END()
