// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_plan.hpp"

#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

using strings = std::vector<std::string>;

proto::FlowJob& add(proto::Flow& to, const std::string& name,
                    const strings& after = {}, const std::string& word = "x") {
  auto& x = *to.add_jobs();
  x.set_name(name);
  for (auto& y : after)
    x.add_after(y);
  x.mutable_task()->set_kind("exec");
  x.mutable_task()->mutable_exec()->add_argv(word);
  return x;
}

proto::Flow flow() {
  proto::Flow x;
  x.set_name("bank/nightly");
  (*x.mutable_parameters())["day"] = "{{date}}";
  return x;
}

/// Renders the order of the jobs, or the error.
std::string plan(const proto::Flow& x) {
  auto planned = plan_flow(x);
  if (!planned)
    return planned.error().message;
  std::string out;
  for (auto& job : planned.value().jobs)
    out += (out.empty() ? "" : " ") + x.jobs(job.place).name();
  return out;
}

} // namespace

CAF_TEST(jobs stand behind those that they wait for) {
  auto x = flow();
  add(x, "report", {"*"});
  add(x, "post", {"extract"});
  add(x, "extract");
  add(x, "refund", {"extract"});
  CAF_CHECK_EQUAL(plan(x), "extract post refund report");
}

CAF_TEST(what nobody can run is refused with its key) {
  auto x = flow();
  CAF_CHECK_EQUAL(plan(x),
                  "jobs: there are none; write a section [jobs.NAME] for each");
  add(x, "extract");
  add(x, "post", {"extrakt"});
  CAF_CHECK_EQUAL(plan(x),
                  "jobs.post.after: there is no job 'extrakt'; did you "
                  "mean 'extract'?");
  x = flow();
  add(x, "a");
  add(x, "post", {"report", "a"});
  add(x, "report", {"post"});
  CAF_CHECK_EQUAL(plan(x),
                  "jobs.report: it waits for itself: report -> post -> report");
  x = flow();
  add(x, "a").set_flow("bank/refund");
  CAF_CHECK_EQUAL(plan(x),
                  "jobs.a: it runs a flow and something else; choose one");
  x.mutable_jobs(0)->clear_task();
  CAF_CHECK_EQUAL(plan(x), "a");
  x.mutable_jobs(0)->add_when("yes");
  CAF_CHECK_EQUAL(plan(x), "jobs.a.when: 'yes' is not a comparison; write A == "
                           "B, or use != < <= > >=");
}

CAF_TEST(a value is there when it is needed) {
  auto x = flow();
  add(x, "a", {}, "{{day}} {{run}} {{.Names}}");
  add(x, "b", {"a"}, "{{a.result}}");
  add(x, "c", {"b"}, "{{a.state}} {{b.result}}");
  CAF_CHECK_EQUAL(plan(x), "a b c");
  x.mutable_jobs(0)->mutable_task()->mutable_exec()->add_argv("{{b.result}}");
  CAF_CHECK_EQUAL(plan(x),
                  "jobs.a.command: '{{b.result}}' may have no value yet: this "
                  "job can start before that one has ended");
  x.mutable_jobs(0)->mutable_task()->mutable_exec()->set_argv(1, "{{dai}}");
  CAF_CHECK_EQUAL(
    plan(x), "jobs.a.command: '{{dai}}' has no value; did you mean 'day'?");
  x.mutable_jobs(0)->mutable_task()->mutable_exec()->set_argv(1, "{{piece}}");
  CAF_CHECK(plan(x) != "a b c");
  x.mutable_jobs(0)->set_split("3");
  CAF_CHECK_EQUAL(plan(x), "a b c");
}

CAF_TEST(who begins early knows only what is certain) {
  auto x = flow();
  add(x, "first");
  add(x, "a", {"first"});
  add(x, "b", {"first"});
  auto& early = add(x, "early", {"a", "b"}, "{{first.result}}");
  early.set_run_if(proto::ANY_FAILED);
  CAF_CHECK_EQUAL(plan(x), "first a b early");
  early.mutable_task()->mutable_exec()->add_argv("{{a.result}}");
  CAF_CHECK(plan(x).find("may have no value yet") != std::string::npos);
}

CAF_TEST(any graph without a circle is put in order) {
  for (auto seed : test::seeds(100)) {
    std::minstd_rand rng{seed};
    auto n = 1 + static_cast<int>(rng() % 40);
    std::vector<int> ranks(static_cast<size_t>(n));
    for (auto i = 0; i < n; ++i)
      ranks[static_cast<size_t>(i)] = i;
    std::shuffle(ranks.begin(), ranks.end(), rng);
    auto x = flow();
    for (auto rank : ranks) {
      strings after;
      for (auto other = 0; other < rank; ++other)
        if (rng() % 5 == 0)
          after.push_back("j" + std::to_string(other));
      add(x, "j" + std::to_string(rank), after);
    }
    auto planned = plan_flow(x);
    CAF_REQUIRE(planned);
    auto& jobs = planned.value().jobs;
    CAF_REQUIRE_EQUAL(jobs.size(), static_cast<size_t>(n));
    for (uint32_t i = 0; i < jobs.size(); ++i)
      for (auto before : jobs[i].after)
        CAF_REQUIRE(before < i);
  }
}

CAF_TEST(a star costs no edges) {
  auto x = flow();
  add(x, "last", {"*", "a", "end"}, "{{b.result}} {{end.state}}");
  add(x, "end", {"*"});
  add(x, "a");
  add(x, "b");
  CAF_REQUIRE_EQUAL(plan(x), "a b end last");
  CAF_CHECK((plan_flow(x).value().jobs.back() == flow_plan::job{0, {2}, 2}));
  add(x, "c", {"end"});
  CAF_CHECK_EQUAL(plan(x), "jobs.end: it waits for itself: end -> c -> end");
}
