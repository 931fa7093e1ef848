// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests which role may send which request, for the caller's objects and for
// those of others. A new request needs a row here.

#include "runtime/access/client_rights.hpp"
#include "runtime/access/people.hpp"
#include "runtime/members/member_rights.hpp"
#include "tests/runtime/members/member_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <set>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct rights_row {
  const char* kind;
  /// The lowest role, apart from MEMBER, that may send the request.
  /// TOKEN_ROLE_UNKNOWN means that only nodes may send it.
  proto::TokenRole min_role;
  /// Whose objects a member may use with this request.
  reach member = reach::nothing;
  /// The request as JSON, with the placeholders of `member_fixture::fill`.
  const char* body = "{}";
};

constexpr auto viewer = proto::VIEWER;
constexpr auto op = proto::OPERATOR;
constexpr auto admin = proto::ADMIN;
constexpr auto node = proto::TOKEN_ROLE_UNKNOWN;

// clang-format off
constexpr rights_row rights_rows[] = {
  {"list", viewer, reach::products, R"({"of": "TASK"})"},
  {"list", viewer, reach::products, R"({"product": "PRODUCT", "text": "x"})"},
  {"list", viewer, reach::products, R"({"product": "PRODUCT", "trigger": "PRODUCT/t"})"},
  {"list", viewer, reach::anything},
  {"explain", viewer, reach::products, R"({"id": "TASK"})"},
  {"log", viewer, reach::products, R"({"id": "TASK"})"},
  {"series", viewer, reach::products, R"({"id": "TASK"})"},
  {"outputs", viewer, reach::products, R"({"id": "TASK"})"},
  {"firings", viewer, reach::products, R"({"name": "PRODUCT/t"})"},
  {"service_log", viewer, reach::products, R"({"service": "SERVICE"})"},
  {"get", viewer, reach::anything}, {"nodes", viewer, reach::anything},
  {"counts", viewer, reach::anything}, {"usage", viewer, reach::anything},
  {"managers", viewer, reach::anything}, {"shards", viewer, reach::anything},
  {"products", viewer, reach::anything}, {"events", viewer, reach::anything},
  {"services", viewer, reach::anything}, {"history", viewer, reach::anything},
  {"flows", viewer, reach::anything}, {"triggers", viewer, reach::anything},
  {"regenerations", viewer, reach::anything}, {"task_regenerations", viewer, reach::anything},
  {"credentials", viewer, reach::anything}, {"read_files", viewer, reach::anything},
  {"renew", viewer, reach::anything}, {"sign_in", viewer, reach::anything},
  {"caller", viewer, reach::anything}, {"resolve", viewer, reach::anything},
  {"tree", viewer}, {"node_tasks", viewer}, {"environments", viewer, reach::anything},
  {"remove_environment", op, reach::anything},

  {"submit", op, reach::products, R"({"specs": ["SPEC"]})"},
  {"store_files", op, reach::products, R"({"uploader": {"product": "PRODUCT"}})"},
  {"start_flow", op, reach::products, R"({"name": "PRODUCT/f"})"},
  {"find_work", op, reach::products, R"({"product": "PRODUCT"})"},
  {"find_work", op, reach::nothing, R"({"product": "PRODUCT", "owner": "somebody"})"},
  {"start_flow", op, reach::products, R"({"name": "vision/f", "flow": {"name": "PRODUCT/f"}})"},
  {"start_flow", op, reach::products, R"({"flow": {"name": "vision/f", "jobs": [{"flow": "PRODUCT/g"}]}})"},
  {"start_flow", op, reach::products, R"({"replaced": {}, "flow": {"name": "vision/f", "jobs": [{"task": {"split": {"storedItems": "TREE"}}}]}})"},
  {"start_flow", op, reach::nothing, R"({"flow": {"name": "vision/f", "jobs": [{"task": {"exec": {"files": {"inputs": [{"jobId": "TASK"}]}}}}]}})"},
  {"fire", op, reach::products, R"({"name": "PRODUCT/t"})"},
  {"change_flows", op, reach::products, R"({"change": {"put": [{"name": "PRODUCT/f"}]}})"},
  {"change_flows", op, reach::products, R"({"change": {"put": [{"name": "vision/f", "jobs": [{"task": {"split": {"storedItems": "TREE"}}}]}]}})"},
  {"change_flows", op, reach::products, R"({"change": {"put": [{"name": "vision/f", "jobs": [{"task": {"exec": {"files": {"inputs": [{"isRow": true, "tree": "TREE"}]}}}}]}]}})"},
  {"change_flows", op, reach::products, R"({"change": {"put": [{"name": "vision/f", "jobs": [{"task": {"exec": {"files": {"inputs": [{"isEach": true, "job": "a", "tree": "TREE"}]}}}}]}]}})"},
  {"change_flows", op, reach::products, R"({"change": {"putTriggers": [{"name": "vision/t", "flow": "PRODUCT/f"}]}})"},
  {"change_flows", op, reach::nothing, R"({"change": {"putTriggers": [{"name": "vision/t", "schedule": {"where": "every-node"}}]}})"},
  {"service", op, reach::products, R"({"apply": {"form": "PROCESS_SERVICE", "files": {"inputs": [{"tree": "TREE"}]}}})"},
  {"service", op, reach::nothing, R"({"apply": {"form": "NATIVE_SERVICE"}})"},
  {"emit", op, reach::anything},
  {"cancel", op, reach::own, R"({"ids": ["TASK"]})"},
  {"retry", op, reach::own, R"({"ids": ["TASK"]})"},
  {"preview_retry", op, reach::own, R"({"ids": ["TASK"]})"},
  {"list_action", op, reach::anything}, // Each of its steps is checked.
  {"hold", op, reach::own, R"({"ids": ["TASK"]})"},
  {"retry_latest", op, reach::own, R"({"id": "TASK"})"},
  {"change", op, reach::own, R"({"id": "TASK"})"},
  {"change", op, reach::products, R"({"id": "1.1.1", "change": {"values": {"exec": {"files": {"inputs": [{"tree": "TREE"}]}}}}})"},
  {"change", op, reach::nothing, R"({"id": "1.1.1", "change": {"values": {"exec": {"files": {"inputs": [{"jobId": "TASK"}]}}}}})"},
  {"folder", op, reach::own, R"({"id": "TASK"})"},
  {"checkpoint", op, reach::own, R"({"id": "TASK"})"},
  {"remove_outputs", op, reach::own, R"({"id": "TASK"})"},
  {"regenerate_task", op, reach::own, R"({"id": "TASK"})"},
  {"regenerate", op, reach::own, R"({"target": "SERVICE"})"},
  {"regenerate", op, reach::own, R"({"target": "SERVICE/1"})"},
  {"regenerate", op, reach::nothing, R"({"target": "node:w"})"},
  {"attach", op, reach::own, R"({"id": "TASK", "port": 1})"},
  {"attach_service", op, reach::own, R"({"service": "SERVICE", "port": 1})"},
  {"lease_tasks", op, reach::products, R"({"queue": "q", "product": "PRODUCT"})"},
  {"client_lease", op, reach::own, R"({"lease": "TASK.1"})"},
  {"lease_tasks", op}, {"release", op}, {"drain", op}, {"regenerate", op},

  {"stop", admin}, {"stop_node", admin}, {"forget_node", admin}, {"part", admin}, {"manager", admin},
  {"backup", admin}, {"bind", admin}, {"limits", admin}, {"tokens", admin}, {"token", admin},
  {"invite", admin}, {"trust", admin}, {"people", admin}, {"person", admin},

  {"journal", node}, {"vitals", node}, {"ended", node}, {"follow", node}, {"mirror", node},
  {"check_in", node}, {"sweep_files", node}, {"file_marks", node}, {"attach_files", node},
  {"found_files", node}, {"demand", node}, {"invited", node}, {"chunks", node},
  {"check_change", node}, {"check_token", node}, {"match_inputs", node}, {"record", node},
};
// clang-format on

} // namespace

CAF_TEST_FIXTURE_SCOPE(rights_table_tests, member_fixture)

CAF_TEST(each request has a row) {
  std::set<std::string> known;
  for (auto& row : rights_rows)
    known.insert(row.kind);
  auto* kinds = proto::Request::descriptor()->FindOneofByName("kind");
  for (auto i = 0; i < kinds->field_count(); ++i)
    if (!known.contains(kinds->field(i)->name()))
      CAF_FAIL(kinds->field(i)->name() << " has no row");
  CAF_CHECK(std::cmp_equal(known.size(), kinds->field_count()));
}

CAF_TEST(each role may do what its row says) {
  for (auto& row : rights_rows)
    for (auto whose : {own, colleague, foreign}) {
      auto x = parse<proto::Request>(
        fill(std::string{"{\""} + row.kind + "\": " + row.body + '}', whose));
      CAF_MESSAGE(x.ShortDebugString());
      for (auto role : {node, viewer, op, admin})
        CAF_CHECK_EQUAL(is_allowed(role, x),
                        row.min_role != node && role >= row.min_role);
      CAF_CHECK_EQUAL(is_allowed(proto::MEMBER, x), reaches(row.member, whose));
    }
}

CAF_TEST(only the owner or an admin runs code under a separate uid) {
  is_apart = true;
  for (std::string text :
       {R"({"change": {"id": "TASK"}})", R"({"retryLatest": {"id": "TASK"}})",
        R"({"attach": {"id": "TASK", "exec": {}}})",
        R"({"attach": {"id": "TASK", "signal": {}}})",
        R"({"attachService": {"service": "SERVICE", "port": 1}})"}) {
    CAF_CHECK(is_allowed(op, parse<proto::Request>(fill(text, own))));
    CAF_CHECK(!is_allowed(op, parse<proto::Request>(fill(text, colleague))));
    CAF_CHECK(is_allowed(admin, parse<proto::Request>(fill(text, colleague))));
  }
}

CAF_TEST(a member who loses a product or an account can only stop that work) {
  auto may = [&](named_objects::need need, const char* task) {
    return check_task_access(ann, need, parse<proto::Task>(task), ann)
      .has_value();
  };
  for (auto* task : {R"({"owner": "ann", "product": "text"})",
                     R"({"owner": "ann", "product": "vision",
                         "spec": {"runAs": {"account": "ann"}}})"}) {
    CAF_CHECK(may(named_objects::to_stop, task));
    CAF_CHECK(!may(named_objects::to_change, task));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
