// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/keyed_runs.hpp"

#include "runtime/backfill/run_summary.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/query/firing_walk.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : run_fixture {
  /// Runs a flow for a day of January 1970.
  proto::TaskRef run_day(int64_t day, proto::TaskState outcome) {
    auto x = flow();
    add(x, "a");
    (*x.mutable_parameters())["region"] = "eu";
    (*x.mutable_parameters())["day"] = "{{date}}";
    auto due = (day - 1) * 86'400;
    auto spec = unwrap(start_flow(x, {}, {due}, nullptr));
    spec.set_idempotency_key(firing_key("p/f", due, {}));
    auto id = submit(spec);
    if (outcome != proto::WAITING)
      work(job(id, 0), outcome);
    return id;
  }

  void forget(const proto::TaskRef& id, bool keep_summaries) {
    proto::Command x;
    *x.mutable_forget()->add_ids() = id;
    x.mutable_forget()->set_keep_firings(true);
    x.mutable_forget()->set_keep_summaries(keep_summaries);
    demand(run(x).forget().forgotten() == 1, "the run is forgotten");
  }

  proto::KeyedRuns list(const std::string& first = "@",
                        const std::string& end = "A", batch_limit limit = {}) {
    proto::KeyRange keys;
    keys.set_first(first);
    keys.set_end(end);
    return aut.read([&](const table_view& view) {
      return list_keyed_runs(view, "p", keys, limit);
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(keyed_runs_tests, fixture)

CAF_TEST(outcome and parameters outlast a run) {
  auto id = run_day(1, proto::FAILED);
  auto before = list().runs().at(0);
  forget(id, true);
  auto after = list().runs().at(0);
  CAF_CHECK(!before.forgotten() && after.forgotten());
  CAF_CHECK(after.id() == before.id());
  auto& summary = after.summary();
  CAF_CHECK(summary.SerializeAsString()
            == before.summary().SerializeAsString());
  CAF_CHECK(summary.state() == proto::FAILED && summary.flow() == "f");
  CAF_CHECK(summary.parameters().at(0).name() == "day");
  wanted_parameters wanted;
  wanted.values["region"] = "eu";
  CAF_CHECK(other_parameter(summary, wanted).empty());
  wanted.values["region"] = "us";
  CAF_CHECK(other_parameter(summary, wanted) == "region");
}

CAF_TEST(a key with a summary is still a key) {
  auto id = run_day(1, proto::SUCCEEDED);
  forget(id, true);
  CAF_CHECK(run_day(1, proto::WAITING).sequence() == id.sequence());
  auto found = aut.read(
    [](const table_view& view) { return firing_walk{}.next(view, 86'400); });
  CAF_REQUIRE_EQUAL(found.due.size(), 1u);
  proto::Command erase;
  *erase.mutable_forget()->add_keys() = found.due.front();
  run(erase);
  CAF_CHECK(list().runs().empty());
}

CAF_TEST(a command of an earlier format keeps only the id) {
  forget(run_day(1, proto::FAILED), false);
  auto x = list().runs().at(0);
  CAF_CHECK(x.forgotten() && !x.has_summary());
}

CAF_TEST(a range of keys comes in pages) {
  CAF_CHECK(list().runs().empty());
  for (auto day : {1, 2, 3, 4})
    run_day(day, proto::SUCCEEDED);
  for (auto limit : {batch_limit{1, 1'000'000}, batch_limit{100, 1}}) {
    auto first = list("@p/f/1970-01-02", "@p/f/1970-01-04", limit);
    CAF_CHECK(first.runs_size() == 1
              && first.next() == "@p/f/1970-01-03T00:00");
    auto second = list(first.next(), "@p/f/1970-01-04", limit);
    CAF_CHECK(second.runs_size() == 1 && second.next().empty());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
