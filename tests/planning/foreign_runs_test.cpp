// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests `runs` and `overlap` for a product that has moved to another shard.

#include "storage/query/task_query.hpp"
#include "tests/planning/run_fixture.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A shard, and the queries that it has sent to the other one.
struct shard : run_fixture {
  std::vector<foreign_runs::query> queries;
  std::vector<proto::TaskRef> runs;
};

struct moved_product {
  moved_product() {
    after.binding = 2;
    after.on_plan = [this](const run_plan& plan) {
      after.queries.insert(after.queries.end(), plan.queries.begin(),
                           plan.queries.end());
      before.cancel_all(plan.replaced_elsewhere, proto::CANCEL_REQUESTED);
    };
    before.on_plan = [this](const run_plan& plan) {
      before.queries.insert(before.queries.end(), plan.queries.begin(),
                            plan.queries.end());
    };
  }

  static proto::Flow flow(uint32_t runs) {
    auto x = run_fixture::flow();
    x.set_runs(runs);
    run_fixture::add(x, "work");
    return x;
  }

  /// Seals the first shard, as the first submit after the move does.
  void move() {
    proto::Command command;
    auto& item = *command.mutable_submit()->add_items();
    item = run_fixture::item_of(run_fixture::fired(flow(0), {}));
    item.set_newest_binding(2);
    before.run(command);
  }

  void answer(shard& x, bool fails = false) {
    for (auto& query : std::exchange(x.queries, {})) {
      proto::Reply reply;
      if (fails)
        reply.mutable_error()->set_code(static_cast<uint32_t>(ec::not_leader));
      else
        (&x == &before ? after : before).aut.read([&](auto& view) {
          list_tasks(view, query.request.list(), {}, {}, *reply.mutable_list());
          return 0;
        });
      x.aut.read([&](auto& view) {
        x.planner.query_answered(view, query.product, reply);
        return 0;
      });
    }
    x.settle();
  }

  /// Lets a second pass, and answers all queries.
  void pass() {
    for (auto* x : {&before, &after}) {
      x->pass(1'000);
      for (auto i = 0; !x->queries.empty(); ++i) {
        demand(i < 100, "the queries end");
        answer(*x);
      }
    }
  }

  static bool is_working(const shard& x, const proto::TaskRef& run) {
    return x.state(run_fixture::job(run, 0)) == proto::WAITING;
  }

  shard before;
  shard after;
};

void check_limit(uint32_t seed) {
  std::mt19937 random{seed};
  moved_product f;
  auto runs = static_cast<uint32_t>(random() % 3);
  auto overlap = runs == 0 || random() % 2 == 0 ? proto::OVERLAP_QUEUE
                                                : proto::OVERLAP_ALLOW;
  auto limit = overlap == proto::OVERLAP_QUEUE ? 1 : runs;
  std::array all{&f.before, &f.after};
  auto fire
    = [&](shard& x) { x.runs.push_back(x.fire(f.flow(runs), overlap)); };
  auto end_one = [&](shard& x, proto::TaskState how) {
    for (auto& run : x.runs)
      if (f.is_working(x, run))
        return x.work(run_fixture::job(run, 0), how);
  };
  for (auto n = random() % 4; n > 0; --n)
    fire(f.before);
  f.move();
  for (auto step = 0; step < 40; ++step) {
    auto& x = *all[random() % 2];
    auto what = random() % 8;
    if (what == 0) {
      fire(f.after);
    } else if (what == 1) {
      end_one(x, proto::FAILED);
    } else if (what == 2) {
      x.queries.clear();
      x.change_leader();
      x.settle();
    } else if (what == 3 && !x.runs.empty()) {
      if (auto run = x.runs[random() % x.runs.size()];
          x.state(run) == proto::FAILED)
        x.retry(run, {0}, proto::AND_BEHIND);
    } else if (what == 4) {
      x.pass(1'000);
    } else {
      f.answer(x, what == 5);
    }
    uint32_t working = 0;
    for (auto* y : all)
      for (auto& run : y->runs)
        working += f.is_working(*y, run) ? 1 : 0;
    demand(working <= limit, "the limit holds");
  }
  for (auto n = 2 * (f.before.runs.size() + f.after.runs.size()); n > 0; --n) {
    f.pass();
    for (auto* x : all)
      end_one(*x, proto::SUCCEEDED);
  }
  for (auto* x : all)
    for (auto& run : x->runs)
      demand(x->state(run) == proto::SUCCEEDED
               || x->state(run) == proto::FAILED,
             "each run has its turn");
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(foreign_runs_tests, moved_product)

CAF_TEST(a run takes a free place beside those of the former shard) {
  before.start(flow(2));
  move();
  auto second = after.start(flow(2));
  auto third = after.start(flow(2));
  pass();
  CAF_CHECK(is_working(after, second));
  CAF_CHECK(after.is_queued(third));
}

CAF_TEST(a run in the former shard makes a firing skip) {
  before.fire(flow(0), proto::OVERLAP_SKIP);
  move();
  auto second = after.fire(flow(0), proto::OVERLAP_SKIP);
  pass();
  CAF_CHECK(after.state(second) == proto::SKIPPED);
}

CAF_TEST(a firing replaces a run in the former shard) {
  auto first = before.fire(flow(0), proto::OVERLAP_REPLACE);
  move();
  auto second = after.fire(flow(0), proto::OVERLAP_REPLACE);
  pass();
  CAF_CHECK(!is_working(after, second));
  pass();
  CAF_CHECK(before.state(first) == proto::CANCELLED);
  CAF_CHECK(is_working(after, second));
}

CAF_TEST(the queue of a trigger has no limit for the runs of events) {
  auto spec = run_fixture::fired(flow(0), proto::OVERLAP_QUEUE);
  for (auto i = 0; i < 101; ++i)
    before.submit(spec);
  CAF_CHECK(before.state(before.submit(spec)) == proto::SKIPPED);
  spec.mutable_flow()->set_event("{}");
  CAF_CHECK(before.is_queued(before.submit(spec)));
}

CAF_TEST(limits hold across shards and every run has its turn) {
  for (auto seed : slow_seeds(20)) {
    try {
      check_limit(seed);
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
