// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_planner.hpp"

#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct fixture : test::run_fixture {
  /// Renders the states of the jobs of a run.
  std::string states(const proto::TaskRef& run) const {
    std::string out;
    for (uint32_t i = 0; i < aut.row(run).job().pieces(); ++i) {
      auto row = aut.row(job(run, i));
      out += (i == 0 ? "" : " ")
             + std::string{row.state() == proto::TASK_STATE_UNSPECIFIED
                             ? "-"
                             : state_name(row.state())};
      if (row.state() == proto::SKIPPED)
        out += ":" + proto::Reason_Name(row.reason());
    }
    return out;
  }

  proto::TaskRef chain() {
    auto x = flow();
    add(x, "a");
    add(x, "b", {"a"});
    add(x, "c", {"b"});
    return start(x);
  }

  std::string error_of(const proto::TaskRef& id) const {
    return aut.attempts(id).back().error().message();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_planner_tests, fixture)

CAF_TEST(each job runs after those before it) {
  auto run = chain();
  CAF_CHECK_EQUAL(states(run), "waiting - -");
  work(job(run, 0), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(states(run), "succeeded waiting -");
  work(job(run, 1), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::LEASED);
  work(job(run, 2), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::SUCCEEDED);
  CAF_CHECK_EQUAL(planner.size(), 0u);
}

CAF_TEST(a failure skips what is behind it and a retry goes on there) {
  auto run = chain();
  work(job(run, 0), proto::SUCCEEDED);
  work(job(run, 1), proto::FAILED);
  CAF_CHECK_EQUAL(states(run), "succeeded failed skipped:FAILED_BEFORE");
  CAF_CHECK(state(run) == proto::FAILED);
  CAF_CHECK_EQUAL(error_of(run), "b failed");
  aut.now_ms += 1'000;
  proto::Command again;
  *again.mutable_retry()->add_ids() = run;
  this->run(again);
  settle();
  CAF_CHECK_EQUAL(states(run), "succeeded waiting skipped:FAILED_BEFORE");
  work(job(run, 1), proto::SUCCEEDED);
  work(job(run, 2), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::SUCCEEDED);
  CAF_CHECK_EQUAL(aut.attempts(job(run, 0)).size(), 1u);
  CAF_CHECK_EQUAL(aut.attempts(job(run, 1)).size(), 2u);
}

CAF_TEST(people run a part again or leave it out) {
  auto run = chain();
  for (uint32_t i = 0; i < 3; ++i)
    work(job(run, i), proto::SUCCEEDED);
  retry(run, {1}, proto::AND_BEHIND);
  CAF_CHECK_EQUAL(states(run), "succeeded waiting succeeded");
  work(job(run, 1), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(states(run), "succeeded succeeded waiting");
  retry(run, {2}, proto::LEAVE_OUT);
  CAF_CHECK_EQUAL(states(run), "succeeded succeeded skipped:LEFT_OUT");
  CAF_CHECK(state(run) == proto::SUCCEEDED);
  retry(run, {0}, proto::ONLY_THESE);
  work(job(run, 0), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(states(run), "succeeded succeeded skipped:LEFT_OUT");
  CAF_CHECK(state(run) == proto::SUCCEEDED);
}

CAF_TEST(exit handlers run after a cancel) {
  auto x = flow();
  add(x, "a");
  add(x, "b", {"a"});
  add(x, "end", {"*"}).set_run_if(proto::ALWAYS);
  auto run = start(x);
  lease(job(run, 0));
  cancel(run);
  CAF_CHECK_EQUAL(states(run), "leased skipped:CANCEL_REQUESTED -");
  finish(job(run, 0), proto::CANCELLED);
  settle();
  CAF_CHECK_EQUAL(states(run), "cancelled skipped:CANCEL_REQUESTED waiting");
  work(job(run, 2), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::CANCELLED);
  // They do not run if users do not want them.
  run = start(x);
  cancel(run, true);
  CAF_CHECK(state(run) == proto::CANCELLED);
  CAF_CHECK_EQUAL(states(run), "cancelled skipped:CANCEL_REQUESTED "
                               "skipped:CANCEL_REQUESTED");
}

CAF_TEST(results become inputs and decide how often a job runs) {
  auto x = flow();
  add(x, "list");
  auto& each = add(x, "each", {"list"});
  each.set_split("{{list.result}}");
  each.mutable_task()->set_kind("mail");
  each.mutable_task()->set_text("{{list.result}} {{item}} {{piece}}");
  x.set_result("{{each.result}}");
  auto run = start(x);
  work(job(run, 0), proto::SUCCEEDED, R"(["{{a}}", "b"])");
  auto first = aut.row(job(run, 1)).job().first();
  CAF_CHECK(first > run.sequence() + 2);
  auto piece = run;
  piece.set_sequence(first);
  auto spec = aut.read([&](const table_view& view) {
    return spec_reader{}.read(view, test::machine::key(piece));
  });
  CAF_REQUIRE(spec);
  auto text = spec->text();
  CAF_CHECK_EQUAL(text, R"(["{{a}}", "b"] {{a}} 0)");
  work(piece, proto::SUCCEEDED, "1");
  piece.set_sequence(first + 1);
  work(piece, proto::SUCCEEDED, "2");
  CAF_CHECK(state(run) == proto::SUCCEEDED);
  auto result = aut.attempts(run).back().result();
  CAF_CHECK_EQUAL(result, R"(["1","2"])");
}

CAF_TEST(a value that makes no sense fails the job) {
  auto x = flow();
  add(x, "list");
  add(x, "each", {"list"}).set_split("{{list.result}}");
  auto run = start(x);
  work(job(run, 0), proto::SUCCEEDED, "[1,");
  CAF_CHECK_EQUAL(states(run), "succeeded failed");
  CAF_CHECK_EQUAL(error_of(job(run, 1)), "split: '[1,' is not a JSON list");
  CAF_CHECK(state(run) == proto::FAILED);
}

CAF_TEST(a flow runs another one) {
  auto inner = flow();
  inner.set_name("p/inner");
  (*inner.mutable_parameters())["day"] = "";
  add(inner, "x").add_when("{{day}} == 7");
  add(inner, "y", {"x"});
  inner.set_result("{{y.state}}");
  auto x = flow();
  add(x, "a");
  auto& sub = add(x, "sub", {"a"});
  sub.clear_task();
  sub.set_flow("p/inner");
  (*sub.mutable_with())["day"] = "{{a.result}}";
  add(x, "b", {"sub"});
  auto run = start(x, {inner});
  work(job(run, 0), proto::SUCCEEDED, "7");
  CAF_CHECK_EQUAL(states(run), "succeeded leased -");
  auto below = job(run, 1);
  below.set_sequence(aut.row(below).job().first());
  work(below, proto::SUCCEEDED);
  below.set_sequence(below.sequence() + 1);
  work(below, proto::FAILED);
  CAF_CHECK_EQUAL(states(run), "succeeded failed skipped:FAILED_BEFORE");
  // The failed job keeps its id, and the flows that contain it continue.
  proto::Command again;
  *again.mutable_retry()->add_ids() = below;
  this->run(again);
  settle();
  CAF_CHECK(state(below) == proto::WAITING);
  work(below, proto::SUCCEEDED);
  CAF_CHECK_EQUAL(states(run), "succeeded succeeded waiting");
  work(job(run, 2), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::SUCCEEDED);
}

CAF_TEST(what is paused or needs approval waits for people) {
  auto x = flow();
  add(x, "a");
  add(x, "b", {"a"}).set_approve(true);
  auto run = start(x);
  hold(run, false);
  CAF_CHECK(!lease(job(run, 0)));
  hold(run, true);
  work(job(run, 0), proto::SUCCEEDED);
  CAF_CHECK(!lease(job(run, 1)));
  hold(job(run, 1), true);
  work(job(run, 1), proto::SUCCEEDED);
  CAF_CHECK(state(run) == proto::SUCCEEDED);
}

CAF_TEST(only so many runs of a flow go on at a time) {
  auto x = flow();
  x.set_runs(1);
  add(x, "a");
  auto first = start(x);
  auto second = start(x);
  CAF_CHECK_EQUAL(states(second), "-");
  change_leader();
  settle();
  CAF_CHECK_EQUAL(states(second), "-");
  work(job(first, 0), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(states(second), "waiting");
}

CAF_TEST(a run that takes too long is ended) {
  auto x = flow();
  x.mutable_timeout()->set_seconds(10);
  add(x, "a");
  auto& end = add(x, "end", {"*"});
  end.set_run_if(proto::ALWAYS);
  auto run = start(x);
  auto overdue = [&] {
    auto n = static_cast<int>(tick());
    settle();
    return n;
  };
  CAF_CHECK_EQUAL(overdue(), 0);
  aut.now_ms += 10'000;
  CAF_CHECK_EQUAL(overdue(), 1);
  CAF_CHECK_EQUAL(states(run), "cancelled waiting");
  // A job that always runs has its own time limit, even if no node takes it.
  planner.changed(test::machine::key(run), job(run, 1).sequence());
  settle();
  aut.now_ms += 3'600'000;
  CAF_CHECK_EQUAL(overdue(), 1);
  CAF_CHECK(state(run) == proto::TIMED_OUT);
}

CAF_TEST(a run begins again by itself as often as it says) {
  auto x = flow();
  x.set_attempts(2);
  add(x, "a");
  auto run = start(x);
  work(job(run, 0), proto::FAILED);
  CAF_CHECK(state(run) == proto::LEASED);
  work(job(run, 0), proto::FAILED);
  CAF_CHECK(state(run) == proto::FAILED);
}

CAF_TEST(runs of a trigger do as it says while others go on) {
  auto x = flow();
  add(x, "a");
  auto first = fire(x, proto::OVERLAP_ALLOW);
  auto second = fire(x, proto::OVERLAP_ALLOW);
  CAF_CHECK_EQUAL(states(second), "waiting");
  CAF_MESSAGE("those that somebody has started do not count");
  auto third = fire(x, proto::OVERLAP_SKIP);
  CAF_CHECK_EQUAL(states(third), "waiting");
  auto skipped = fire(x, proto::OVERLAP_SKIP);
  CAF_CHECK(state(skipped) == proto::SKIPPED);
  CAF_CHECK(aut.row(skipped).reason() == proto::OVERLAPPED);
  work(job(third, 0), proto::SUCCEEDED);
  auto next = fire(x, proto::OVERLAP_SKIP);
  CAF_CHECK_EQUAL(states(next), "waiting");
  CAF_MESSAGE("a new leader knows who goes on");
  change_leader();
  settle();
  auto late = fire(x, proto::OVERLAP_SKIP);
  CAF_CHECK(state(late) == proto::SKIPPED);
  work(job(first, 0), proto::SUCCEEDED);
  CAF_CHECK(state(first) == proto::SUCCEEDED);
}

CAF_TEST(runs of a trigger wait for each other but not for ever) {
  auto x = flow();
  add(x, "a");
  auto first = fire(x, proto::OVERLAP_QUEUE);
  auto second = fire(x, proto::OVERLAP_QUEUE);
  auto third = fire(x, proto::OVERLAP_QUEUE, 60);
  CAF_CHECK_EQUAL(states(second), "-");
  work(job(first, 0), proto::FAILED);
  CAF_CHECK_EQUAL(states(second), "waiting");
  CAF_CHECK_EQUAL(states(third), "-");
  pass(59'000);
  CAF_CHECK(state(third) == proto::LEASED);
  pass(1'000);
  CAF_CHECK(state(third) == proto::SKIPPED);
  work(job(second, 0), proto::SUCCEEDED);
  CAF_CHECK(state(second) == proto::SUCCEEDED);
}

CAF_TEST(a run may take the place of the one before it) {
  auto x = flow();
  add(x, "a");
  auto first = fire(x, proto::OVERLAP_REPLACE);
  lease(job(first, 0));
  auto second = fire(x, proto::OVERLAP_REPLACE);
  auto third = fire(x, proto::OVERLAP_REPLACE);
  CAF_CHECK(aut.row(job(first, 0)).cancel_requested());
  CAF_CHECK(state(second) == proto::CANCELLED);
  CAF_CHECK_EQUAL(states(third), "-");
  finish(job(first, 0), proto::CANCELLED);
  settle();
  CAF_CHECK(state(first) == proto::CANCELLED);
  CAF_CHECK(aut.row(first).reason() == proto::OVERLAPPED);
  CAF_CHECK_EQUAL(states(third), "waiting");
}

CAF_TEST(a run is replaced although the first cancel was lost) {
  auto x = flow();
  add(x, "a");
  fire(x, proto::OVERLAP_REPLACE);
  proto::Command next;
  *next.mutable_submit()->add_items()
    = item_of(fired(x, proto::OVERLAP_REPLACE));
  run(next);
  auto replaced = [this] {
    return aut.read(
      [&](const table_view& view) { return planner.next(view).replaced; });
  };
  CAF_CHECK_EQUAL(replaced().size(), 1u);
  CAF_CHECK_EQUAL(replaced().size(), 0u);
  tick();
  CAF_CHECK_EQUAL(replaced().size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()
