// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests runs that expand enormously through nesting or placeholders, and the
// planner's batch limits.

#include "runtime/spec/payload_check.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/query/task_query.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using test::unwrap;

namespace {

std::string repeated(const std::string& text, int n) {
  std::string out;
  while (n-- > 0)
    out += text;
  return out;
}

struct fixture : test::run_fixture {
  /// Returns a flow with *n* jobs, which run the flow *inner* if it is given.
  static proto::Flow flow_with_jobs(int n, const std::string& inner = "") {
    auto x = flow();
    for (auto i = 0; i < n; ++i)
      if (auto& y = add(x, "j" + std::to_string(i)); !inner.empty()) {
        y.clear_task();
        y.set_flow(inner);
      }
    return x;
  }

  static proto::TaskSpec run_of(const proto::Flow& x) {
    return unwrap(start_flow(x, {}, {}, nullptr));
  }

  /// Returns an unvalidated run of nested flows, with ten jobs in each flow.
  static proto::TaskSpec nested(int levels) {
    auto out = run_of(flow_with_jobs(10));
    auto& spec = *out.mutable_flow();
    for (auto i = 1; i < levels; ++i) {
      auto& inner = *spec.add_flows() = spec.flow();
      inner.set_name("p/l" + std::to_string(i));
      *spec.mutable_flow() = flow_with_jobs(10, inner.name());
    }
    return out;
  }

  /// Submits a run without letting the planner act on it.
  proto::TaskRef store(const proto::TaskSpec& spec) {
    proto::Command x;
    *x.mutable_submit()->add_items() = item_of(spec);
    return run(x).submit().items(0).id();
  }

  /// Returns whether the task failed with a message that contains *why*.
  bool has_failed(const proto::TaskRef& id, const std::string& why) const {
    return state(id) == proto::FAILED
           && aut.attempts(id).back().error().message().find(why)
                != std::string::npos;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_limits_tests, fixture)

CAF_TEST(nested flows may have a million jobs but not ten) {
  CAF_CHECK(check_run(nested(6)));
  CAF_CHECK(!check_run(nested(7)));
}

CAF_TEST(a stored run beyond the limits fails alone with those inside it) {
  auto bad = store(nested(7));
  run_plan earlier;
  auto& x = earlier.turns.emplace_back();
  x.turn.set_run(bad.sequence());
  x.turn.set_round(1);
  x.spec = nested(6).SerializeAsString();
  carry_out(earlier);
  change_leader();
  auto good = start(flow_with_jobs(1));
  work(job(good, 0), proto::SUCCEEDED);
  CAF_CHECK(has_failed(bad, "11111110 jobs"));
  CAF_CHECK(has_failed(job(bad, 0), "11111110 jobs"));
  CAF_CHECK(state(good) == proto::SUCCEEDED);
  CAF_CHECK_EQUAL(planner.size(), 0u);
}

CAF_TEST(a run whose flow cannot be read fails) {
  auto spec = run_of(flow_with_jobs(1));
  spec.mutable_flow()->mutable_flow()->mutable_jobs(0)->add_after("gone");
  CAF_CHECK(has_failed(submit(spec), "no job 'gone'"));
  auto item = item_of(spec);
  item.set_spec("\x12\x7F");
  auto damaged = aut.submit(item).id();
  change_leader();
  settle();
  CAF_CHECK(has_failed(damaged, "damaged"));
}

CAF_TEST(values that multiply fail their job) {
  auto x = flow_with_jobs(4);
  (*x.mutable_parameters())["v"] = std::string(100'000, 'x');
  auto huge = repeated("{{v}}", 50'000);
  x.mutable_jobs(0)->mutable_task()->set_text(huge);
  x.mutable_jobs(1)->set_split(huge);
  for (auto i = 0; i < 1'000; ++i)
    x.mutable_jobs(2)->add_when("{{v}} != 1");
  x.mutable_jobs(3)->mutable_task()->set_text(repeated("{{v}}", 10));
  auto id = start(x);
  for (uint32_t i = 0; i < 3; ++i)
    CAF_CHECK(has_failed(job(id, i), "once values are filled in"));
  CAF_CHECK(state(job(id, 3)) == proto::WAITING);
}

CAF_TEST(an event that multiplies fails its firing) {
  auto x = flow_with_jobs(1);
  (*x.mutable_parameters())["v"] = "";
  auto fires = [&](int n) {
    proto::Trigger trigger;
    (*trigger.mutable_with())["v"] = repeated("{{event.a}}", n);
    auto event = R"({"a":")" + std::string(16'000, 'x') + "\"}";
    return make_firing(
             trigger, 0, [&](auto&) { return &x; }, event)
      .has_value();
  };
  CAF_CHECK(fires(50));
  CAF_CHECK(!fires(50'000));
}

CAF_TEST(a missing time zone fails only the jobs that need it) {
  auto x = flow_with_jobs(3);
  x.mutable_jobs(0)->mutable_task()->set_text("{{date}}");
  x.mutable_jobs(1)->set_not_before("06:00");
  auto id = submit(unwrap(start_flow(x, {}, {0, "No/Where"}, nullptr)));
  CAF_CHECK(has_failed(job(id, 0), "No/Where"));
  CAF_CHECK(has_failed(job(id, 1), "No/Where"));
  CAF_CHECK(state(job(id, 2)) == proto::WAITING);
}

CAF_TEST(a NUL in a value cuts no argument) {
  auto x = flow_with_jobs(1);
  auto& task = *x.mutable_jobs(0)->mutable_task();
  task.set_kind("exec");
  task.mutable_exec()->add_argv("{{event.a}}");
  auto spec = run_of(x);
  spec.mutable_flow()->set_event(R"({"a": "x\u0000y"})");
  auto id = store(spec);
  auto plan = next_plan();
  CAF_REQUIRE(spec.ParseFromString(plan.turns.at(0).spec));
  auto checked = check_payload(spec);
  CAF_REQUIRE(!checked);
  proto::Reply reply;
  auto& why = *reply.mutable_submit()->add_items()->mutable_error();
  why.set_code(static_cast<uint32_t>(checked.error().code));
  why.set_message(checked.error().message);
  answer(plan, reply);
  settle();
  CAF_CHECK(has_failed(job(id, 0), "NUL"));
}

CAF_TEST(unanswered turns hold back further ones) {
  limits.batch.items = limits.window.items = 2;
  change_leader();
  auto id = store(run_of(flow_with_jobs(7)));
  auto first = next_plan();
  auto second = next_plan();
  CAF_CHECK(second.turns.empty() && !second.more);
  reject(first);
  settle();
  CAF_CHECK(aut.row(id).job().waiting() == 7);
}

CAF_TEST(unanswered ends hold back no turns) {
  limits.batch.items = limits.window.items = 1;
  change_leader();
  std::vector runs{start(flow_with_jobs(1)), start(flow_with_jobs(1)),
                   start(flow_with_jobs(1))};
  for (auto& id : runs) {
    lease(job(id, 0));
    finish(job(id, 0), proto::SUCCEEDED);
  }
  auto first = next_plan();
  CAF_CHECK(state(job(start(flow_with_jobs(1)), 0)) == proto::WAITING);
  CAF_CHECK(!planner.has_more());
  reject(first);
  settle();
  for (auto& id : runs)
    CAF_CHECK(state(id) == proto::SUCCEEDED);
}

CAF_TEST(a star is listed as ids unless they are too many) {
  auto last_after = [&](int n) {
    auto x = flow_with_jobs(n);
    for (auto i = n / 2; i < n; ++i)
      x.mutable_jobs(i)->add_after("*");
    auto id = job(store(run_of(x)), static_cast<uint32_t>(n - 1));
    return aut.read([&](const table_view& view) {
      return unwrap(read_task(view, test::machine::key(id), false)).after();
    });
  };
  CAF_CHECK(last_after(4'000).size() == 2'000);
  CAF_CHECK(last_after(4'001).at(0) == "*");
}

CAF_TEST_FIXTURE_SCOPE_END()
