// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#define CAF_SUITE approval_test

#include "planning/changes/change_plan.hpp"
#include "runtime/spec/spec_change.hpp"
#include "storage/query/approvals.hpp"
#include "storage/query/task_query.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct approval_fixture : test::run_fixture {
  approval_fixture() {
    auto& gate = add(definition, "gate");
    gate.set_approve(true);
    gate.add_approvers("ann");
    gate.mutable_approve_within()->set_seconds(60);
    add(definition, "publish", {"gate"});
    auto& react = add(definition, "react", {"gate"});
    react.set_run_if(proto::ALL_ENDED);
    react.add_when("{{gate.state}} == rejected");
    react.mutable_task()->set_text("{{gate.result}}");
    definition.set_attempts(2);
  }

  /// Returns the refusal; empty if there is none.
  std::string give(const proto::TaskRef& id, proto::TaskAction::Kind decision,
                   const std::string& by = "ann") {
    proto::Command x;
    x.set_by(by);
    *x.mutable_hold()->add_ids() = id;
    x.mutable_hold()->set_decision(decision);
    x.mutable_hold()->set_reason("too few reads");
    auto out = run(x).hold().items(0).error().message();
    settle();
    return out;
  }

  proto::Task shown(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return read_task(view, test::machine::key(id), false).value();
    });
  }

  int notices() const {
    return aut.read([](const table_view& view) {
      proto::CountsReply out;
      note_approvals(view, out);
      return out.concerns_size();
    });
  }

  proto::Flow definition = flow();
};

constexpr auto approved = proto::TaskAction::APPROVED;
constexpr auto rejected = proto::TaskAction::REJECTED;

} // namespace

CAF_TEST_FIXTURE_SCOPE(approval_tests, approval_fixture)

CAF_TEST(an approval is visible until it is given and is given once) {
  auto id = start(definition);
  CAF_CHECK(notices() == 1 && shown(id).unapproved(0) == "gate");
  CAF_CHECK(give(id, approved).ends_with("name its job, as RUN/JOB"));
  CAF_CHECK_EQUAL(give(job(id, 0), approved), "");
  CAF_CHECK_EQUAL(give(job(id, 0), approved), "");
  CAF_CHECK(give(job(id, 0), rejected, "bob").contains("ann approved it"));
  CAF_CHECK(notices() == 0 && shown(id).unapproved().empty());
  aut.now_ms += 61'000;
  cancel_all({test::machine::key(job(id, 0))}, proto::NOT_APPROVED);
  work(job(id, 0), proto::SUCCEEDED);
  work(job(id, 1), proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
}

CAF_TEST(a rejection reaches later jobs and is no failure) {
  definition.mutable_jobs(0)->set_may_fail(true);
  auto id = start(definition);
  CAF_CHECK_EQUAL(give(job(id, 0), rejected), "");
  CAF_CHECK(state(job(id, 1)) == proto::SKIPPED && notices() == 0);
  CAF_CHECK(spec_of(job(id, 2)).text() == "too few reads");
  work(job(id, 2), proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::CANCELLED && aut.row(id).attempt() == 1);
  CAF_CHECK(shown(id).cause().ends_with("ann rejected it: too few reads"));
  retry(id, {}, proto::AND_BEHIND);
  CAF_CHECK_EQUAL(notices(), 1);
}

CAF_TEST(what is approved cannot be changed into other work) {
  auto id = start(definition);
  auto may_change = [&](const char* json) {
    proto::ChangeRequest x;
    x.set_id(shown(job(id, 0)).id());
    *x.mutable_change() = read_change(json).value();
    return aut.read([&](const table_view& view) {
      return plan_change(view, x, {limits.max_payload_bytes, aut.now_ms})
        .has_value();
    });
  };
  CAF_CHECK(may_change(R"({"labels": ["a=b"]})"));
  give(job(id, 0), approved);
  CAF_CHECK(!may_change(R"({"labels": ["a=b"]})"));
  CAF_CHECK(may_change(R"({"priority": 3})"));
}

CAF_TEST(a job times out if nobody decides) {
  definition.set_attempts(1);
  auto id = start(definition);
  auto expire = [&](int64_t ms) {
    aut.now_ms += ms;
    cancel_all(aut.read([&](const table_view& view) {
      return find_overdue_approvals(view, aut.now_ms);
    }),
               proto::NOT_APPROVED);
    settle();
  };
  expire(59'000);
  CAF_CHECK(state(job(id, 0)) == proto::WAITING);
  expire(2'000);
  CAF_CHECK(state(job(id, 0)) == proto::TIMED_OUT
            && state(id) == proto::FAILED);
  CAF_CHECK(shown(id).cause().ends_with("nobody approved it in time"));
}

CAF_TEST(only approvers and admins decide or skip) {
  auto id = start(definition);
  std::vector<proto::Request> requests(3);
  requests[0].mutable_hold()->set_resume(true);
  requests[1].mutable_hold()->set_decision(rejected);
  for (auto* x : {&requests[0], &requests[1]})
    x->mutable_hold()->add_ids(shown(job(id, 0)).id());
  requests[2].mutable_retry()->add_ids(shown(id).id());
  requests[2].mutable_retry()->add_jobs("gate");
  requests[2].mutable_retry()->set_how(proto::LEAVE_OUT);
  for (auto& x : requests) {
    auto may = [&](const char* by, proto::TokenRole role) {
      x.set_by(by);
      x.set_role(role);
      return aut.read([&](const table_view& view) {
        return check_approvers(view, x).has_value();
      });
    };
    CAF_CHECK(may("client ann", proto::MEMBER) && may("token x", proto::ADMIN));
    CAF_CHECK(!may("client bob", proto::OPERATOR));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
