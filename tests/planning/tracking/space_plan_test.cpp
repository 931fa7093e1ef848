// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/space_plan.hpp"

#include "planning/tracking/history_sweep.hpp"
#include "storage/rows/file_rows.hpp"
#include "tests/planning/change_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t mib = 1 << 20;

using ids = std::vector<proto::TaskRef>;

/// A shard whose history is a minute, and a store of 100 MiB.
struct space_fixture : test::change_fixture {
  space_fixture() {
    store.policy.max_own_bytes = 100 * mib;
  }

  /// Ends a waiting task, and gives it outputs of this size.
  void succeed(const proto::TaskRef& id, uint64_t bytes) {
    work(id, proto::SUCCEEDED);
    if (bytes > 0)
      aut.edit([&](table_view& view) {
        change_task_files(view, test::machine::key(id), [&](auto& x) {
          x.mutable_outputs()->set_bytes(bytes);
        });
      });
  }

  /// Adds *n* tasks that have 10 MiB of outputs each.
  ids add_results(const std::string& product, uint64_t n) {
    ids out;
    while (out.size() < n) {
      out.push_back(aut.submit(aut.item_of(product)).id());
      succeed(out.back(), 10 * mib);
    }
    add_usage(product, n * 10 * mib);
    return out;
  }

  void add_usage(const std::string& product, uint64_t bytes) {
    auto& x = *store.head.add_products();
    x.set_name(product);
    x.set_bytes(bytes);
    store.head.set_own_bytes(store.head.own_bytes() + bytes);
  }

  /// Lets a few minutes pass, which is less than `files.grace`.
  void sweep_history() {
    for (auto tick = 0; tick < 150; ++tick) {
      now += 1s;
      aut.now_ms += 1'000;
      const history_sweep::moment at{now, aut.now_ms, aut.now_ms};
      if (sweep.take_store_query(now))
        aut.read([&](auto& view) { sweep.on_store(view, store, at); });
      if (!sweep.is_due(now))
        continue;
      auto step = aut.read([&](auto& view) { return sweep.next(view, at); });
      proto::Command x;
      *x.mutable_forget() = step.command.value_or(proto::ForgetCommand{});
      aut.run(x);
      sweep.on_removed();
    }
  }

  /// Returns a 1 for each task that exists, and a 0 for each other.
  std::string left(const ids& xs) const {
    std::string out;
    for (auto& x : xs)
      out += aut.read([&](auto& view) {
        return get_task(view, test::machine::key(x)) ? '1' : '0';
      });
    return out;
  }

  void restart_leader() {
    sweep = history_sweep{limits, now};
  }

  history_limits limits{
    .keep = 1min, .max_rows = 5, .max_ids = 2, .keeps_results = true};
  history_sweep::time_point now;
  history_sweep sweep{limits, now};
  store_usage_info store;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(space_plan_tests, space_fixture)

CAF_TEST(results and checkpoints outlast the history but keys do not) {
  auto stored = aut.submit(test::machine::item("key")).id();
  auto failed = aut.submit().id();
  auto bare = aut.submit().id();
  succeed(stored, 1);
  succeed(bare, 0);
  aut.cancel(failed);
  aut.edit([&](table_view& view) {
    put_checkpoint(view, test::machine::key(failed), {});
  });
  sweep_history();
  CAF_CHECK(left({stored, failed, bare}) == "110");
  auto again = aut.submit(test::machine::item("key"));
  CAF_CHECK(!again.duplicate());
  limits_by_product products;
  products[1].set_history_ms(60'000);
  sweep.set_products(products, now);
  sweep_history();
  CAF_CHECK(left({stored, failed}) == "00");
  CAF_CHECK(aut.submit(test::machine::item("key")).duplicate());
}

CAF_TEST(one part with results keeps its whole job or run) {
  for (auto bytes : {mib, uint64_t{0}}) {
    auto x = flow();
    add(x, "a");
    add(x, "b");
    ids all;
    for (const auto& whole :
         {submit(command(R"({"split": {"count": 2}})")), start(x)}) {
      succeed(job(whole, 0), 0);
      succeed(job(whole, 1), bytes);
      all.insert(all.end(), {whole, job(whole, 0), job(whole, 1)});
    }
    sweep_history();
    CAF_CHECK(left(all) == (bytes > 0 ? "111111" : "000000"));
  }
}

CAF_TEST(the oldest results of the largest product go once) {
  auto small = add_results("p", 2);
  auto large = add_results("q", 4);
  add_usage("p2", 5 * mib);
  sweep_history();
  CAF_CHECK(left(small) == "11" && left(large) == "0011");
  // The store still counts them.
  restart_leader();
  sweep_history();
  CAF_CHECK(left(small) == "11" && left(large) == "0011");
}

CAF_TEST(a larger product of another shard goes first until space is urgent) {
  auto own = add_results("p", 2);
  add_usage("other", 50 * mib);
  sweep_history();
  CAF_CHECK(left(own) == "11");
  add_usage("third", 6 * mib);
  sweep_history();
  CAF_CHECK(left(own) == "00");
}

CAF_TEST(results make way for an upload that can fit) {
  auto all = add_results("p", 4);
  store.head.mutable_wanted()->set_bytes(101 * mib);
  sweep_history();
  CAF_CHECK(left(all) == "1111");
  store.head.mutable_wanted()->set_bytes(65 * mib);
  sweep_history();
  CAF_CHECK(left(all) == "0111");
}

CAF_TEST(a cap removes only results of its product) {
  auto capped = add_results("p", 2);
  auto other = add_results("q", 2);
  limits_by_product products;
  products[1].set_max_file_bytes(30 * mib);
  sweep.set_products(products, now);
  sweep_history();
  CAF_CHECK(left(capped) == "01" && left(other) == "11");
}

CAF_TEST(rows count even with a bucket) {
  auto all = add_results("p", 4);
  store.policy.bucket.emplace();
  store.policy.max_own_bytes = 40 << 10;
  sweep_history();
  CAF_CHECK(left(all) == "1111");
  store.policy.max_own_bytes = 30 << 10;
  sweep_history();
  CAF_CHECK(left(all) == "0111");
}

CAF_TEST_FIXTURE_SCOPE_END()
