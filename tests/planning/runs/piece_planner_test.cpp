// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/piece_planner.hpp"

#include "tests/planning/runs/piece_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct each_fixture : test::piece_fixture {
  /// Returns the steps a, b and c for each row, and a merge m.
  static proto::Flow steps(const std::string& rows, uint32_t max_failed = 0) {
    auto x = flow();
    table(x, "a", rows)
      .mutable_task()
      ->mutable_split()
      ->set_max_failed(std::to_string(max_failed));
    each(x, "b", {"a"});
    each(x, "c", {"a", "b"});
    command(x, "m", {"c"});
    return x;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(piece_planner_tests, each_fixture)

CAF_TEST(a sample takes all its steps before the next one begins) {
  current = start(steps("xy"));
  CAF_CHECK_EQUAL(waiting(), "a/x a/y");
  CAF_CHECK_EQUAL(work_all(), "a/x b/x c/x a/y b/y c/y m");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a slow sample holds back only its own steps and the merge) {
  current = start(steps("xy"));
  lease(at("a/x"));
  CAF_CHECK_EQUAL(work_all(), "a/y b/y c/y");
  CAF_CHECK(state(at("c")) == proto::LEASED);
  finish(at("a/x"), proto::SUCCEEDED);
  settle();
  CAF_CHECK_EQUAL(work_all(), "b/x c/x m");
}

CAF_TEST(a failed sample is skipped and a retry of it runs its later steps) {
  current = start(steps("xy", 1));
  CAF_CHECK_EQUAL(work_all({"a/x"}), "a/x a/y b/y c/y m");
  CAF_CHECK(state(at("c/x")) == proto::SKIPPED);
  CAF_CHECK(state(current) == proto::SUCCEEDED);
  retry_from({"a/x"});
  CAF_CHECK_EQUAL(work_all(), "a/x b/x c/x m");
  retry_from({"b/y"});
  CAF_CHECK_EQUAL(work_all(), "b/y c/y m");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a piece that is retried while its job runs takes its steps at once) {
  current = start(steps("xyz", 1));
  lease(at("a/z"));
  CAF_CHECK_EQUAL(work_all({"a/x"}), "a/x a/y b/y c/y");
  retry_from({"a/x", "a/y"});
  CAF_CHECK_EQUAL(work_all(), "a/x b/x c/x a/y b/y c/y");
  finish(at("a/z"), proto::SUCCEEDED);
  settle();
  CAF_CHECK_EQUAL(work_all(), "b/z c/z m");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a job that fails skips its followers and a retry keeps their pieces) {
  current = start(steps("xyz"));
  CAF_CHECK_EQUAL(work_all({"a/y"}), "a/x b/x c/x a/y");
  CAF_CHECK(state(at("b")) == proto::SKIPPED);
  CAF_CHECK(state(current) == proto::FAILED);
  retry_from();
  CAF_CHECK_EQUAL(work_all(), "a/y b/y c/y a/z b/z c/z m");
}

CAF_TEST(followers continue after a job that may fail) {
  auto x = steps("xyz");
  x.mutable_jobs(0)->set_may_fail(true);
  current = start(x);
  CAF_CHECK_EQUAL(work_all({"a/y"}), "a/x b/x c/x a/y m");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(followers get new pieces with the job that they follow) {
  current = start(steps("xy"));
  work_all();
  auto before = at("c/x").sequence();
  retry_from({"a"});
  CAF_CHECK_EQUAL(work_all(), "a/x b/x c/x a/y b/y c/y m");
  CAF_CHECK_GREATER(at("c/x").sequence(), before);
}

CAF_TEST(a job that still follows old pieces runs again with the new ones) {
  current = start(steps("x"));
  succeed("a/x");
  auto old = at("b/x");
  lease(old);
  retry_from({"a"});
  CAF_CHECK_EQUAL(work_all(), "a/x");
  finish(old, proto::SUCCEEDED);
  settle();
  CAF_CHECK_EQUAL(work_all(), "b/x c/x m");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a follower that was skipped forgets its pieces if another job reran) {
  auto x = flow();
  table(x, "a", "xy");
  command(x, "i");
  each(x, "b", {"a"}).add_after("i");
  current = start(x);
  CAF_CHECK_EQUAL(work_all(), "i a/x b/x a/y b/y");
  retry_from({"i", "a/y"});
  fail("a/y");
  CAF_CHECK_EQUAL(work_all(), "i");
  retry_from();
  CAF_CHECK_EQUAL(work_all(), "a/y b/x b/y");
}

CAF_TEST(a repeated name fails the later piece) {
  current = start(steps("xx", 1));
  CAF_CHECK_EQUAL(work_all(), "a/x b/x c/x m");
  CAF_CHECK(aut.row(at("a/1")).reason() == proto::BAD_INPUT);
}

CAF_TEST(a paused job gives no turns) {
  current = start(steps("x"));
  hold(at("b"), false);
  CAF_CHECK_EQUAL(work_all(), "a/x");
  hold(at("b"), true);
  CAF_CHECK_EQUAL(work_all(), "b/x c/x m");
}

CAF_TEST(new leaders with tiny limits run each piece once) {
  limits.batch.items = 1;
  limits.waiting_pieces = 2;
  change_leader();
  current = start(steps("wxyz"));
  std::string ran;
  for (auto all = waiting(); !all.empty(); all = waiting()) {
    CAF_CHECK_LESS_OR_EQUAL(aut.row(at("a")).job().waiting(), 2u);
    auto path = all.substr(0, all.find(' '));
    ran += path + ' ';
    succeed(path);
    change_leader();
    settle();
  }
  CAF_CHECK_EQUAL(ran, "a/w b/w c/w a/x b/x c/x a/y b/y c/y a/z b/z c/z m ");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a job does not end before a change that it has not been told of) {
  current = start(steps("x"));
  lease(at("a/x"));
  aut.finish(at("a/x"), 1, proto::SUCCEEDED);
  planner.changed(aut.key(current), 0);
  settle();
  CAF_CHECK_EQUAL(work_all(), "b/x c/x m");
}

CAF_TEST(pieces beyond the window are not read) {
  limits.waiting_pieces = 4;
  change_leader();
  auto x = flow();
  command(x, "a").set_split("1000000");
  each(x, "b", {"a"});
  each(x, "c", {"b"});
  auto plans = 0;
  on_plan = [&](auto&) { ++plans; };
  current = start(x);
  CAF_CHECK_EQUAL(aut.row(job(current, 0)).job().begun(), 4u);
  CAF_CHECK(!planner.has_more());
  cancel(current);
  CAF_CHECK(state(current) == proto::CANCELLED);
  CAF_CHECK_LESS(plans, 20);
}

CAF_TEST_FIXTURE_SCOPE_END()
