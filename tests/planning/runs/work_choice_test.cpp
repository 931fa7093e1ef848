// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/work_choice.hpp"

#include "tests/planning/runs/piece_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct reuse_fixture : test::piece_fixture {
  static proto::FlowJob& reusing(proto::FlowJob& x) {
    x.mutable_task()->set_reuse(true);
    return x;
  }

  /// Returns the steps a and b for each row, and a merge m, all with `reuse`.
  static proto::Flow steps(const std::string& rows) {
    auto x = flow();
    reusing(table(x, "a", rows));
    reusing(each(x, "b", {"a"}));
    reusing(command(x, "m", {"b"}));
    return x;
  }

  static void edit(proto::Flow& x, int place) {
    x.mutable_jobs(place)->mutable_task()->mutable_exec()->add_argv("new");
  }

  /// Lets a task save a checkpoint, and fail.
  void fail_with_checkpoint(const std::string& path) {
    auto id = at(path);
    lease(id);
    aut.save(id, aut.row(id).attempt(), 1, 0, "half", 4);
    finish(id, proto::FAILED);
    settle();
  }

  bool has_checkpoint(const std::string& path) const {
    return aut.read([id = aut.key(at(path))](const table_view& view) {
      return get_checkpoint(view, id).has_value();
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(work_choice_tests, reuse_fixture)

CAF_TEST(a new run does only the work that is new) {
  current = start(steps("xy"));
  CAF_CHECK_EQUAL(work_all(), "a/x b/x a/y b/y m");
  current = start(steps("xy"));
  CAF_CHECK(state(current) == proto::SUCCEEDED);
  CAF_CHECK(aut.row(at("m")).reason() == proto::REUSED);
  current = start(steps("zyx"));
  CAF_CHECK_EQUAL(work_all(), "a/z b/z m");
}

CAF_TEST(users can force a run or a job or a piece) {
  current = start(steps("xy"));
  work_all();
  auto spec
    = test::unwrap(start_flow(steps("xy"), {}, {1'700'000'000}, nullptr));
  spec.mutable_flow()->set_fresh(true);
  current = submit(spec);
  CAF_CHECK_EQUAL(work_all(), "a/x b/x a/y b/y m");
  retry_from({"m"});
  CAF_CHECK_EQUAL(work_all(), "m");
  retry_from({"a/y"});
  CAF_CHECK_EQUAL(work_all(), "a/y b/y m"); // m takes no files from b.
  retry_from({"b"});
  CAF_CHECK_EQUAL(work_all({"b/x"}), "b/x");
  retry_from();
  CAF_CHECK_EQUAL(work_all(), "b/x b/y m");
}

CAF_TEST(a job that is only waited for is part of the key) {
  auto x = flow();
  command(x, "fetch");
  reusing(command(x, "query", {"fetch"}));
  auto inner = flow();
  inner.set_name("p/inner");
  reusing(command(inner, "j"));
  auto& nested = add(x, "n", {"fetch"});
  nested.clear_task();
  nested.set_flow("p/inner");
  for (auto i = 0; i < 2; ++i) {
    current = start(x, {inner});
    CAF_CHECK_EQUAL(work_all(), "fetch query n/j");
  }
}

CAF_TEST(a retry repeats a job if one that it only waits for has run again) {
  auto x = flow();
  command(x, "fetch");
  reusing(command(x, "load", {"fetch"}));
  reusing(command(x, "query", {"load"}));
  reusing(command(x, "report", {"*"}));
  current = start(x);
  work_all();
  retry_from({"fetch"});
  CAF_CHECK_EQUAL(work_all(), "fetch load query report");
}

CAF_TEST(that also holds for the jobs of a nested flow) {
  auto x = flow();
  command(x, "fetch");
  reusing(command(x, "load", {"fetch"}));
  auto inner = flow();
  inner.set_name("p/inner");
  reusing(command(inner, "j"));
  auto& nested = add(x, "n", {"load"});
  nested.clear_task();
  nested.set_flow("p/inner");
  current = start(x, {inner});
  work_all();
  retry_from({"fetch"});
  CAF_CHECK_EQUAL(work_all(), "fetch load n/j");
}

CAF_TEST(a job that ends with the same outputs does not count as rerun) {
  auto x = flow();
  reusing(command(x, "a"));
  reusing(table(x, "t", "xy"));
  each(x, "u", {"t"});
  command(x, "pay", {"a", "u"});
  current = start(x);
  work_all();
  retry_latest({x});
  CAF_CHECK(state(current) == proto::SUCCEEDED);
  edit(x, 0);
  edit(x, 1);
  retry_latest({x});
  CAF_CHECK_EQUAL(work_all(), "a t/x t/y");
  CAF_CHECK(state(current) == proto::SUCCEEDED);
  edit(x, 0);
  retry_latest({x});
  succeed("a", "other");
  CAF_CHECK_EQUAL(work_all(), "pay");
}

CAF_TEST(a follower without reuse runs again if a cell has changed) {
  auto x = flow();
  auto& rows = reusing(table(x, "t", ""));
  rows.mutable_task()->mutable_split()->set_piece_name("{{item.name}}");
  rows.set_split(R"([{"name": "x", "group": "old"}])");
  each(x, "u", {"t"});
  current = start(x);
  CAF_CHECK_EQUAL(work_all(), "t/x u/x");
  rows.set_split(R"([{"name": "x", "group": "new"}])");
  retry_latest({x});
  CAF_CHECK_EQUAL(work_all(), "u/x");
}

CAF_TEST(the order of rows is not in the key of a job that waits for them) {
  auto x = flow();
  auto& rows = reusing(table(x, "t", "xy"));
  reusing(command(x, "m", {"t"}));
  current = start(x);
  CAF_CHECK_EQUAL(work_all(), "t/x t/y m");
  set_rows(rows, "yx");
  current = start(x);
  CAF_CHECK(state(current) == proto::SUCCEEDED);
}

CAF_TEST(a retry with the latest flows checks the jobs of nested runs) {
  auto inner = flow();
  inner.set_name("p/inner");
  reusing(command(inner, "j"));
  auto x = flow();
  auto& nested = add(x, "n");
  nested.clear_task();
  nested.set_flow("p/inner");
  command(x, "pay", {"n"});
  current = start(x, {inner});
  work_all();
  edit(inner, 0);
  retry_latest({x, inner});
  CAF_CHECK_EQUAL(work_all(), "n/j");
  edit(inner, 0);
  retry_latest({x, inner});
  succeed("n/j", "same", "another result");
  CAF_CHECK_EQUAL(work_all(), "pay");
}

CAF_TEST(a failed piece keeps its checkpoint when rows move) {
  current = start(steps("xy"));
  succeed("a/x");
  succeed("b/x");
  fail_with_checkpoint("a/y");
  auto x = steps("zyx");
  retry_latest({x});
  CAF_CHECK_EQUAL(waiting(), "a/z a/y");
  CAF_CHECK(has_checkpoint("a/y"));
  fail("a/z");
  edit(x, 0);
  retry_latest({x});
  CAF_CHECK_EQUAL(waiting(), "a/z a/y a/x");
  CAF_CHECK(!has_checkpoint("a/y"));
}

CAF_TEST(progress that is kept is not reused under the new key) {
  auto x = flow();
  reusing(table(x, "a", "xyz"));
  current = start(x);
  succeed("a/x");
  fail_with_checkpoint("a/y");
  edit(x, 0);
  retry_latest({x}, true);
  CAF_CHECK(has_checkpoint("a/y"));
  CAF_CHECK_EQUAL(work_all(), "a/y a/z");
  current = start(x);
  CAF_CHECK_EQUAL(work_all(), "a/x a/y");
}

CAF_TEST_FIXTURE_SCOPE_END()
