// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/members/member_view.hpp"

#include "runtime/members/event_scope.hpp"
#include "runtime/text/task_token.hpp"
#include "tests/runtime/members/member_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

CAF_TEST_FIXTURE_SCOPE(member_view_tests, member_fixture)

CAF_TEST(a member sees the contents of their own products only) {
  for (
    std::string text : {
      R"({"list": {"tasks": [{"product": "PRODUCT", "command": "hidden"}]}})",
      R"({"get": {"items": [{"task": {"product": "PRODUCT", "cause": "hidden"}}]}})",
      R"({"counts": {"items": [{"product": "PRODUCT", "first": ["hidden"]}]}})",
      R"({"flows": {"flows": [{"definition": {"flow": {"name": "PRODUCT/hidden"}}}]}})",
      R"({"triggers": {"triggers": [{"definition": {"trigger": {"name": "PRODUCT/hidden"}}}]}})",
      R"({"services": {"services": [{"spec": {"command": ["hidden"], "runAs": {"product": "PRODUCT"}}}]}})",
      R"({"events": {"events": [{"kind": "NOTE", "text": "hidden", "products": ["PRODUCT"]}]}})",
      R"({"readFiles": {"objects": [{"id": "TREE", "product": "PRODUCT", "readers": ["hidden"]}]}})",
    })
    for (auto whose : {colleague, foreign}) {
      auto x = parse<proto::Reply>(fill(text, whose));
      censor_for_member(ann, x);
      CAF_MESSAGE(x.ShortDebugString());
      CAF_CHECK_EQUAL(x.DebugString().find("hidden") != std::string::npos,
                      whose == colleague);
    }
}

CAF_TEST(nobody can choose the uid of a task) {
  proto::TaskSpec spec;
  spec.set_kind("exec");
  spec.mutable_exec()->add_argv("id");
  auto plain = spec.SerializeAsString();
  auto adapted = [&](const proto::PersonRow& owner, std::string bytes) {
    auto okay = adapt_to_owner(owner, bytes);
    return okay && spec.ParseFromString(bytes) ? bytes : "refused";
  };
  CAF_CHECK(adapted({}, plain) == plain);
  // Protobuf merges repeated messages, so an empty one hides nothing.
  auto forged
    = plain
      + parse<proto::TaskSpec>(R"({"runAs": {"account": "bo"}})")
          .SerializeAsString()
      + parse<proto::TaskSpec>(R"({"runAs": {}})").SerializeAsString();
  CAF_CHECK(adapted({}, forged) == plain);
  adapted(ann, forged);
  CAF_CHECK(spec.run_as().account().empty() && spec.run_as().member() == 7);
  CAF_CHECK(spec.product() == "vision");
  for (
    auto* text :
    {R"({"kind": "checksum"})",
     R"({"kind": "exec", "exec": {}, "product": "text"})",
     R"({"kind": "flow", "flow": {"flow": {"name": "vision/f", "jobs": [{"task": {"kind": "sleep"}}]}}})",
     R"({"kind": "flow", "flow": {"flow": {"name": "vision/f"}, "flows": [{"name": "text/g"}]}})"})
    CAF_CHECK(adapted(ann, parse<proto::TaskSpec>(text).SerializeAsString())
              == "refused");
}

CAF_TEST(events stay within the products of a member) {
  auto starts = [](const char* event, const char* product, const auto& owner) {
    return may_start(parse<proto::Event>(event), product, owner);
  };
  const proto::PersonRow nobody;
  auto by_ann
    = R"({"kind": "NOTE", "by": "client ann", "products": ["vision"]})";
  CAF_CHECK(starts(by_ann, "vision", nobody) && starts(by_ann, "vision", ann));
  CAF_CHECK(!starts(by_ann, "ops", nobody));
  CAF_CHECK(!starts(R"({"kind": "NOTE", "by": "client bo"})", "vision", ann));
  CAF_CHECK(starts(R"({"by": "client bo", "isByAdmin": true})", "vision", ann));
  CAF_CHECK(starts(R"({"kind": "DOWN"})", "vision", ann));
  std::string failure = R"({"kind": "NOTE", "name": "failed:*",
                            "data": "{\"name\": \"failed:PRODUCT/f\"}"})";
  CAF_CHECK(starts(fill(failure, colleague).c_str(), "vision", ann));
  CAF_CHECK(!starts(fill(failure, foreign).c_str(), "vision", ann));
}

CAF_TEST(the token of an attempt names its task and is masked) {
  auto token = make_task_token("1.1.42");
  CAF_CHECK(task_in_token(token) == "1.1.42"
            && token != make_task_token("1.1.42"));
  auto text = "a=" + token + "\nb";
  mask_task_tokens(text);
  CAF_CHECK(text == "a=" + std::string(token.size(), '*') + "\nb");
}

CAF_TEST_FIXTURE_SCOPE_END()
