// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_rules.hpp"

#include "runtime/request/request_table.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/text_format.h>

#include <set>
#include <string>

using namespace coppice;

CAF_TEST(a long poll that is answered early is followed by a pause) {
  using namespace std::chrono_literals;
  proto::Request x;
  proto::Reply reply;
  auto& task = *reply.mutable_get()->add_items()->mutable_task();
  task.set_state(proto::RUNNING);
  CAF_CHECK(pause_after(x, reply, 0ms) == 0ms);
  x.mutable_get()->set_wait_ms(2'000);
  CAF_CHECK(pause_after(x, reply, 50ms) == 150ms);
  CAF_CHECK(pause_after(at_node(x, "w"), {}, 50ms) == 150ms);
  CAF_CHECK(pause_after(x, reply, 2s) == 0ms);
  task.set_state(proto::FAILED);
  CAF_CHECK(pause_after(x, reply, 0ms) == 0ms);
}

CAF_TEST(a request has no more than a thousand tasks) {
  auto fill = [](auto& ids) {
    for (auto i = 0; i < 1'000; ++i)
      ids.Add("1.1.1");
    return &ids;
  };
  proto::Request submit;
  proto::Request get;
  proto::Request cancel;
  proto::Request retry;
  for (auto& [x, tasks] :
       {std::pair{&submit, fill(*submit.mutable_submit()->mutable_specs())},
        std::pair{&get, fill(*get.mutable_get()->mutable_ids())},
        std::pair{&cancel, fill(*cancel.mutable_cancel()->mutable_ids())},
        std::pair{&retry, fill(*retry.mutable_retry()->mutable_ids())}}) {
    CAF_CHECK(check_request(*x));
    tasks->Add("1.1.2");
    auto checked = check_request(*x);
    CAF_REQUIRE(!checked);
    CAF_CHECK(checked.error().code == ec::invalid_argument);
    CAF_CHECK_EQUAL(checked.error().message,
                    "a request has at most 1000 tasks, this one has 1001");
  }
  CAF_CHECK(check_request({}));
}

CAF_TEST(a page has what was asked for within limits) {
  proto::ListRequest x;
  for (auto [asked, got] :
       {std::pair{0u, 100u}, {1u, 1u}, {1'000u, 1'000u}, {1'001u, 1'000u}}) {
    x.set_limit(asked);
    CAF_CHECK_EQUAL(page_limit(x), got);
  }
  x.set_of("1.1.1");
  x.set_limit(UINT32_MAX);
  CAF_CHECK_EQUAL(page_limit(x), 5'000u);
}

CAF_TEST(what may do more the second time is not repeated) {
  proto::Request x;
  x.mutable_service()->mutable_apply();
  CAF_CHECK(is_repeatable(x));
  x.mutable_service()->set_remove("counter");
  CAF_CHECK(is_repeatable(x));
  x.mutable_service()->set_move("counter");
  CAF_CHECK(!is_repeatable(x));
}

CAF_TEST(a regeneration that nobody could begin may be asked for again) {
  proto::Request x;
  x.mutable_regenerate();
  CAF_CHECK(!is_repeatable(x));
  CAF_CHECK(was_untouched(x, {ec::not_leader, ""}));
  CAF_CHECK(!was_untouched(x, {ec::unreachable, ""}));
  CAF_CHECK(!was_untouched(x, {ec::deadline_exceeded, ""}));
}

CAF_TEST(a retry is sent again only if no task has reached a leader) {
  proto::Request x;
  x.mutable_retry();
  proto::Reply reply;
  auto add = [&](ec code) {
    reply.mutable_retry()->add_items()->mutable_error()->set_code(
      static_cast<uint32_t>(code));
  };
  add(ec::not_leader);
  auto why = passing_refusal(reply, x);
  CAF_CHECK(why && was_untouched(x, *why));
  add(ec::deadline_exceeded);
  CAF_CHECK(!passing_refusal(reply, x));
  reply.mutable_retry()->mutable_items(1)->clear_error();
  CAF_CHECK(!passing_refusal(reply, x));
}

CAF_TEST(what an earlier try of a submit accepted stays accepted) {
  auto parse = [](const std::string& text) {
    proto::Reply x;
    CAF_CHECK(google::protobuf::TextFormat::ParseFromString(text, &x));
    return x;
  };
  auto after = [&](const std::string& earlier, const std::string& later) {
    auto reply = parse(later);
    keep_accepted(parse(earlier), reply);
    return reply.ShortDebugString();
  };
  auto pair = [](const std::string& x, const std::string& y) {
    return "submit { items { " + x + " } items { " + y + " } }";
  };
  const std::string refused = "error { code: 4 }";
  const std::string fresh = R"(id: "1.1.1")";
  const std::string known = fresh + " duplicate: true";
  const std::string other = R"(id: "2.1.1")";
  auto half = pair(fresh, refused);
  CAF_CHECK(after(half, pair(known, other)) == pair(fresh, other));
  CAF_CHECK(after(half, pair(refused, other)) == pair(fresh, other));
  CAF_CHECK(after(half, refused) == half);
  CAF_CHECK(after(pair(known, refused), pair(known, other))
            == pair(known, other));
  CAF_CHECK(after(pair(refused, refused), refused) == refused);
}

CAF_TEST(what changes something is known) {
  std::set<std::string> changing;
  auto* kinds = proto::Request::descriptor()->FindOneofByName("kind");
  for (auto i = 0; i < kinds->field_count(); ++i) {
    proto::Request x;
    x.GetReflection()->MutableMessage(&x, kinds->field(i));
    if (!changes_nothing(x))
      changing.insert(kinds->field(i)->name());
  }
  std::set<std::string> expected{
    "submit",         "cancel",         "retry",        "stop",
    "manager",        "bind",           "release",      "drain",
    "forget_node",    "token",          "service",      "journal",
    "lease_tasks",    "client_lease",   "regenerate",   "regenerate_task",
    "stop_node",      "hold",           "change_flows", "start_flow",
    "fire",           "emit",           "ended",        "follow",
    "mirror",         "part",           "retry_latest", "invite",
    "trust",          "store_files",    "sweep_files",  "attach_files",
    "found_files",    "invited",        "limits",       "sign_in",
    "chunks",         "remove_outputs", "change",       "attach",
    "attach_service", "person",         "record",       "remove_environment"};
  CAF_CHECK_EQUAL(changing, expected);
  CAF_CHECK(!changes_nothing({}));
}

CAF_TEST(each request has a row that says who answers it) {
  auto* kinds = proto::Request::descriptor()->FindOneofByName("kind");
  for (auto i = 0; i < kinds->field_count(); ++i) {
    CAF_MESSAGE(kinds->field(i)->name());
    proto::Request x;
    x.GetReflection()->MutableMessage(&x, kinds->field(i));
    auto& rule = rule_of(x.kind_case());
    CAF_CHECK(rule.kind == x.kind_case());
    CAF_CHECK(rule.scope != request_scope::unknown);
    auto nobody = rule.in_cluster == request_answerer::nobody
                  && rule.in_shard == request_answerer::nobody;
    auto has_steps = rule.scope == request_scope::flow;
    CAF_CHECK((rule.scope == request_scope::here || has_steps) == nobody);
  }
  CAF_CHECK(rule_of(proto::Request::KIND_NOT_SET).scope
            == request_scope::unknown);
  CAF_CHECK(!changes_nothing({}));
}
