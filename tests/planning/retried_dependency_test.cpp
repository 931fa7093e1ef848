// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Nothing starts while a task that it depends on is run again.

#include "runtime/spec/dependencies.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "tests/planning/run_fixture.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

struct fixture : test::run_fixture {
  static proto::TaskSpec plain() {
    proto::TaskSpec x;
    x.set_kind("noop");
    x.mutable_retry()->set_attempts(1);
    return x;
  }

  static proto::TaskSpec sweep() {
    auto x = plain();
    x.mutable_split()->set_count(2);
    return x;
  }

  /// Returns a run with the jobs a and b, both without dependencies.
  static proto::TaskSpec two_jobs() {
    auto x = flow();
    add(x, "a");
    add(x, "b");
    return test::unwrap(start_flow(x, {}, {1'700'000'000}, nullptr));
  }

  static std::string text(const proto::TaskRef& id) {
    return to_string(test::machine::key(id));
  }

  proto::TaskRef after(const proto::TaskRef& id, proto::TaskSpec x = plain()) {
    x.add_after(text(id));
    return submit(x);
  }

  proto::TaskRef part(const proto::TaskRef& id, uint32_t place) const {
    return test::machine::ref(
      parts_of(test::machine::key(id), aut.row(id)).at(place));
  }

  /// Retries a task or a piece; the planner has not reacted afterwards.
  bool rerun(const proto::TaskRef& id) {
    proto::RetryCommand x;
    *x.add_ids() = id;
    x.set_fresh(!aut.row(id).has_job());
    return apply_retry(x);
  }

  void finish_parts(const proto::TaskRef& id) {
    for (auto place : {0U, 1U})
      work(part(id, place), proto::SUCCEEDED);
  }

  proto::Task look(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return test::unwrap(read_task(view, test::machine::key(id), false));
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(retried_dependency_tests, fixture)

CAF_TEST(tasks and parts wait while a piece is run again) {
  auto first = submit(sweep());
  auto early = after(first);
  auto pieces = after(first, sweep());
  auto jobs = after(first, two_jobs());
  finish_parts(first);
  auto late = after(part(first, 1));
  CAF_REQUIRE(lease(part(pieces, 0)));
  CAF_REQUIRE(rerun(part(first, 1)));
  settle();
  const std::vector held{early, late, part(pieces, 1), part(jobs, 0)};
  for (auto& id : held) {
    CAF_CHECK(!lease(id));
    auto seen = look(id);
    CAF_CHECK(seen.reason() == proto::DEPENDENCIES && !seen.paused()
              && seen.dependencies_size() == 1);
  }
  CAF_CHECK_EQUAL(state(part(pieces, 0)), proto::LEASED);
  work(part(first, 1), proto::SUCCEEDED);
  for (auto& id : held)
    CAF_CHECK(lease(id));
}

CAF_TEST(a job of a run that is retried holds its dependants at once) {
  auto x = flow();
  add(x, "a");
  add(x, "b");
  auto run_id = start(x);
  auto spec = plain();
  spec.add_after_any(text(job(run_id, 0)));
  auto next = submit(spec);
  // The retry takes the waiting job back, which is not its end.
  CAF_REQUIRE(lease(job(run_id, 1)));
  finish(job(run_id, 1), proto::FAILED);
  retry(run_id, {1}, proto::ONLY_THESE);
  CAF_CHECK(!lease(next));
  work(job(run_id, 0), proto::SUCCEEDED);
  CAF_REQUIRE(aut.queued(next));
  proto::RetryCommand again;
  *again.add_ids() = run_id;
  again.add_jobs(0);
  CAF_REQUIRE(apply_retry(again));
  CAF_CHECK(!lease(next) && !lease(submit(spec)));
  settle();
  work(job(run_id, 0), proto::SUCCEEDED);
  CAF_CHECK(lease(next));
}

CAF_TEST(later sweeps and nested runs of a flow wait too) {
  auto inner = flow();
  inner.set_name("p/inner");
  add(inner, "x");
  auto x = flow();
  add(x, "a").set_split("2");
  add(x, "b", {"a"}).set_split("2");
  auto& nested = add(x, "c", {"a"});
  nested.clear_task();
  nested.set_flow("p/inner");
  auto run_id = start(x, {inner});
  finish_parts(job(run_id, 0));
  const std::vector later{part(job(run_id, 1), 0), part(job(run_id, 2), 0)};
  CAF_REQUIRE(aut.queued(later[0]) && aut.queued(later[1]));
  CAF_REQUIRE(rerun(part(job(run_id, 0), 1)));
  settle();
  CAF_CHECK(!lease(later[0]) && !lease(later[1]));
  work(part(job(run_id, 0), 1), proto::SUCCEEDED);
  finish_parts(job(run_id, 1));
  work(part(job(run_id, 2), 0), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(state(run_id), proto::SUCCEEDED);
}

CAF_TEST(a task that has begun to handle a failure can still be retried) {
  auto first = submit(plain());
  auto spec = plain();
  spec.add_after_failure(text(first));
  auto begun = submit(spec);
  auto waiting = submit(spec);
  work(first, proto::FAILED);
  work(begun, proto::FAILED);
  CAF_REQUIRE(rerun(first) && rerun(begun));
  CAF_CHECK(lease(begun) && !lease(waiting));
}

CAF_TEST(a task that leaves the history takes satisfied dependencies along) {
  auto first = submit(plain());
  work(first, proto::SUCCEEDED);
  auto second = after(first);
  cancel(second);
  aut.now_ms += 10;
  aut.forget({second}, 1);
  CAF_CHECK(aut.read([&](auto& view) {
    return get_satisfied_dependants(view, test::machine::key(first)).empty();
  }));
}

CAF_TEST(under random retries work is queued exactly while its needs are met) {
  for (auto seed : test::seeds(5)) {
    CAF_MESSAGE("seed " << seed);
    std::minstd_rand rng{seed};
    fixture x;
    std::vector<proto::TaskRef> all;
    // The tasks and pieces, each with the spec of its whole.
    std::vector<std::pair<proto::TaskRef, proto::TaskSpec>> leaves;
    for (auto i = 0; i < 6; ++i) {
      auto spec = rng() % 2 == 0 ? plain() : sweep();
      for (auto n = all.empty() ? 0 : rng() % 3; n > 0; --n)
        (rng() % 2 == 0 ? spec.mutable_after() : spec.mutable_after_any())
          ->Add(text(all[rng() % all.size()]));
      all.push_back(x.submit(spec));
      for (uint32_t place = 0; place < (spec.has_split() ? 2 : 1); ++place)
        leaves.emplace_back(
          spec.has_split() ? job(all.back(), place) : all.back(), spec);
    }
    auto state_of = [&](const task_id& id) {
      return x.aut.read([&](auto& view) {
        return get_task(view, id).value_or(proto::TaskRow{}).state();
      });
    };
    for (auto step = 0; step < 150; ++step) {
      auto& id = leaves[rng() % leaves.size()].first;
      auto now = state_of(test::machine::key(id));
      if (now == proto::WAITING)
        x.lease(id);
      else if (now == proto::LEASED)
        x.finish(id, rng() % 4 == 0 ? proto::FAILED : proto::SUCCEEDED);
      else if (has_ended(now) && (now != proto::SUCCEEDED || rng() % 4 == 0))
        x.rerun(id);
      for (auto& [leaf, spec] : leaves) {
        auto is_ready
          = std::ranges::all_of(dependencies_of(spec), [&](auto& y) {
              return satisfies(state_of(parse_task_id(y.id()).value()),
                               y.needs());
            });
        if (state_of(test::machine::key(leaf)) == proto::WAITING)
          test::demand(x.aut.queued(leaf) == is_ready,
                       "a task is queued while it is ready");
      }
    }
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
