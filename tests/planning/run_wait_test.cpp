// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests runs that have not started because they wait for other runs or for a
// node.

#include "planning/triggers/due_run.hpp"
#include "storage/query/task_query.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

struct fixture : test::run_fixture {
  /// Returns a flow that allows one run at a time, with a timeout of 10 s and a
  /// clean-up job.
  static proto::Flow serial_flow() {
    auto x = flow();
    x.set_runs(1);
    x.mutable_timeout()->set_seconds(10);
    add(x, "work");
    add(x, "clean", {"work"}).set_run_if(proto::ALWAYS);
    return x;
  }

  void complete(const proto::TaskRef& id,
                proto::TaskState outcome = proto::SUCCEEDED) {
    work(job(id, 0), outcome);
    work(job(id, 1), proto::SUCCEEDED);
  }

  bool has_row(const proto::TaskRef& id) const {
    return state(id) != proto::TASK_STATE_UNSPECIFIED;
  }

  /// Returns whether the run was skipped because it could not start in time.
  bool is_too_late(const proto::TaskRef& id) const {
    return state(id) == proto::SKIPPED
           && aut.row(id).reason() == proto::TOO_LATE;
  }

  proto::Task task_info(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return test::unwrap(read_task(view, test::machine::key(id), false));
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_wait_tests, fixture)

CAF_TEST(a run that waits is shown so until its first job has its turn) {
  auto first = start(serial_flow());
  auto second = start(serial_flow());
  CAF_CHECK(!task_info(first).queued());
  CAF_CHECK(task_info(second).queued());
  CAF_CHECK(task_info(second).state() == proto::RUNNING);
  CAF_CHECK(task_info(second).began_ms() == 0);
  pass(3'000);
  complete(first);
  CAF_CHECK(!task_info(second).queued());
  CAF_CHECK(task_info(second).began_ms() == aut.now_ms);
}

CAF_TEST(the timeout stands still while a run waits) {
  auto first = start(serial_flow());
  auto second = start(serial_flow());
  pass(9'000);
  complete(first);
  change_leader();
  settle();
  pass(9'999);
  CAF_CHECK(!aut.row(second).cancel_requested());
  pass(1);
  CAF_CHECK(aut.row(second).reason() == proto::TOTAL_TIMEOUT);
}

CAF_TEST(a run that waits between attempts keeps the time that it has used) {
  auto x = serial_flow();
  x.set_attempts(2);
  auto older = start(x);
  cancel(older, true);
  auto id = start(x);
  retry(older, {0}, proto::AND_BEHIND);
  pass(4'000);
  work(job(id, 0), proto::FAILED);
  lease(job(id, 1));
  finish(job(id, 1), proto::SUCCEEDED);
  decide();
  // The new leader lets the older run go first.
  change_leader();
  settle();
  CAF_REQUIRE(is_queued(id));
  pass(9'000);
  complete(older);
  pass(5'999);
  CAF_CHECK(!aut.row(id).cancel_requested());
  pass(1);
  CAF_CHECK(aut.row(id).cancel_requested());
}

CAF_TEST(cancelling a run that waits runs none of its jobs) {
  auto first = start(serial_flow());
  auto second = start(serial_flow());
  cancel(second);
  CAF_CHECK(state(second) == proto::CANCELLED);
  CAF_CHECK(!is_queued(second) && !has_row(job(second, 1)));
  CAF_MESSAGE("even if its place is free by the time the leader looks");
  auto third = start(serial_flow());
  cancel_all({test::machine::key(third)}, proto::CANCEL_REQUESTED);
  change_leader();
  proto::Command now;
  *now.mutable_cancel()->add_ids() = first;
  now.mutable_cancel()->set_now(true);
  run(now);
  settle();
  CAF_CHECK(state(third) == proto::CANCELLED && !has_row(job(third, 1)));
}

CAF_TEST(runs pass a paused one that waits but not one that has begun) {
  auto first = start(serial_flow());
  auto second = start(serial_flow());
  auto third = start(serial_flow());
  hold(second, false);
  complete(first);
  CAF_CHECK(is_queued(second) && !is_queued(third));
  hold(third, false);
  hold(second, true);
  change_leader();
  settle();
  CAF_CHECK(is_queued(second));
  hold(third, true);
  complete(third);
  CAF_CHECK(!is_queued(second));
}

CAF_TEST(skipping a job does not take a run past the limit) {
  start(serial_flow());
  auto second = start(serial_flow());
  retry(second, {0}, proto::LEAVE_OUT);
  CAF_CHECK(is_queued(second) && !has_row(job(second, 1)));
}

CAF_TEST(a wait is not recorded once the run has begun) {
  auto id = start(serial_flow());
  proto::Command late;
  auto& item = *late.mutable_queue()->add_items();
  *item.mutable_id() = id;
  item.set_round(1);
  lease(job(id, 0));
  finish(job(id, 0), proto::SUCCEEDED);
  run(late);
  CAF_CHECK(!is_queued(id));
}

CAF_TEST(a run that no node starts in time is skipped) {
  auto x = serial_flow();
  x.set_runs(0);
  x.mutable_jobs(0)->set_split("2");
  auto late = fire(x, proto::OVERLAP_ALLOW, 5);
  auto timely = fire(x, proto::OVERLAP_ALLOW, 5);
  auto piece = timely;
  piece.set_sequence(aut.row(job(timely, 0)).job().first());
  work(piece, proto::SUCCEEDED);
  pass(4'999);
  CAF_CHECK(state(late) == proto::LEASED);
  pass(1);
  CAF_CHECK(is_too_late(late));
  CAF_CHECK(state(job(late, 1)) == proto::SKIPPED);
  CAF_CHECK(!aut.row(timely).cancel_requested());
  CAF_MESSAGE("a user may still want it");
  retry(late, {0}, proto::AND_BEHIND);
  pass(6'000);
  CAF_CHECK(state(job(late, 0)) == proto::LEASED);
}

CAF_TEST(a lease that overtakes the cancel keeps a late run alive) {
  auto id = fire(serial_flow(), proto::OVERLAP_ALLOW, 5);
  aut.now_ms += 5'000;
  tick();
  auto plan = next_plan();
  CAF_CHECK(plan.late.size() == 1);
  lease(job(id, 0));
  carry_out(plan);
  finish(job(id, 0), proto::SUCCEEDED);
  settle();
  work(job(id, 1), proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
}

CAF_TEST(the time without a leader counts as a delay) {
  auto id = fire(serial_flow(), proto::OVERLAP_ALLOW, 5);
  aut.date_ms = aut.now_ms + 3'600'000;
  change_leader();
  settle();
  pass(0);
  CAF_CHECK(is_too_late(id));
}

CAF_TEST(a delay that the flow asks for does not make a run late) {
  auto x = flow();
  add(x, "a").set_approve(true);
  auto asks = fire(x, proto::OVERLAP_ALLOW, 5);
  x.mutable_jobs(0)->set_approve(false);
  x.mutable_jobs(0)->set_not_before("1m");
  auto sleeps = fire(x, proto::OVERLAP_ALLOW, 5);
  pass(6'000);
  CAF_CHECK(state(job(asks, 0)) == proto::WAITING);
  CAF_CHECK(state(job(sleeps, 0)) == proto::WAITING);
}

CAF_TEST(a run that is submitted late gets the time that is left) {
  proto::Trigger trigger;
  trigger.set_name("p/t");
  trigger.mutable_task()->set_kind("noop");
  trigger.mutable_schedule()->mutable_within()->set_seconds(60);
  auto left = [&](int64_t late_s) {
    return aut.read([&](const table_view& view) {
      flow_cache flows{view};
      due_run x{"p/t", "", "key"};
      x.late_s = late_s;
      test::unwrap(make_run(trigger, flows, {}, x));
      proto::TaskSpec spec;
      spec.ParseFromString(x.spec);
      return spec.flow().within().seconds();
    });
  };
  CAF_CHECK(left(0) == 60 && left(45) == 15 && left(60) == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
