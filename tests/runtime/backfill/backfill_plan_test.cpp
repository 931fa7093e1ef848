// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/backfill_plan.hpp"

#include "runtime/trigger/firing.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Simulates the cluster for backfills of the flow p/f.
struct fixture {
  fixture() {
    flow.set_name("p/f");
    (*flow.mutable_parameters())["region"] = "eu";
    (*flow.mutable_parameters())["stamp"] = "{{date}} {{time}}";
    auto& job = *flow.add_jobs();
    job.set_name("a");
    job.mutable_task()->set_kind("noop");
    trigger.set_name("p/f");
    trigger.set_flow("p/f");
    trigger.mutable_schedule()->set_zone("Europe/Berlin");
  }

  backfill_plan plan(const std::string& cron) {
    trigger.mutable_schedule()->clear_cron();
    trigger.mutable_schedule()->add_cron(cron);
    auto times = schedule::make(trigger.schedule(), nullptr).value();
    request.first = times.zone().parse(from).value();
    request.last = times.zone().parse(to).value();
    backfill_plan out{choose_trigger("p/f", {trigger}, "").value(), times,
                      request, [this](auto&) { return &flow; }};
    for (auto& keys : out.key_ranges())
      for (auto& [key, x] : runs)
        if (key >= keys.first() && key < keys.end())
          CAF_REQUIRE(out.add(x));
    return out;
  }

  /// Runs a backfill, and returns a letter for each scheduled time: S if a run
  /// starts. Otherwise the letter describes the earlier run: O succeeded, F
  /// failed, D had different parameters, U has an unknown outcome.
  std::string fill(const std::string& cron,
                   proto::TaskState outcome = proto::SUCCEEDED) {
    auto made = plan(cron);
    std::string out;
    made.for_each_step([&](const backfill_step& x) {
      out += x.earlier ? letter_of(*x.earlier) : 'S';
      if (!x.earlier)
        record(made.start(x.due).value(), outcome);
      return true;
    });
    return out;
  }

  /// Returns D (different parameters), U (unfinished), O (OK) or F (failed).
  static char letter_of(const earlier_run& x) {
    if (!x.other_parameter.empty())
      return 'D';
    if (!x.run.has_summary())
      return 'U';
    return x.run.summary().state() == proto::SUCCEEDED ? 'O' : 'F';
  }

  /// Records that the run requested by *x* has ended with *outcome*.
  void record(const proto::StartFlowRequest& x, proto::TaskState outcome) {
    CAF_REQUIRE(!runs.contains(x.idempotency_key()));
    auto spec = start_flow(flow, x.parameters(),
                           {x.scheduled_ms() / 1'000, x.zone()}, nullptr);
    auto& run = runs[x.idempotency_key()];
    run.set_key(x.idempotency_key());
    run.set_id("1.1." + std::to_string(runs.size()));
    *run.mutable_summary() = summarize_run(spec.value(), outcome);
  }

  proto::Flow flow;
  proto::Trigger trigger;
  backfill_request request;
  /// The range includes the end of daylight saving time on October 25.
  std::string from = "2026-10-24";
  std::string to = "2026-10-26 23:59:59";
  std::map<std::string, keyed_run> runs;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(backfill_plan_tests, fixture)

CAF_TEST(a day does not run again because its hour or zone was moved) {
  CAF_CHECK(fill("0 4 * * *") == "SSS");
  CAF_CHECK(fill("30 2 * * *") == "OOO");
  trigger.mutable_schedule()->set_zone("Asia/Tokyo");
  CAF_CHECK(fill("0 23 * * *") == "OOO");
}

CAF_TEST(a run stands for only one time) {
  to = "2026-10-24 23:59";
  CAF_CHECK(fill("0 17 * * *") == "S");
  CAF_CHECK(fill("0 6,18 * * *") == "SO");
  CAF_CHECK(fill("0 5,6,19 * * *") == "SOO");
}

CAF_TEST(a time outside the range keeps its run) {
  to = "2026-10-24 23:59";
  CAF_CHECK(fill("0 6 * * *") == "S");
  from = "2026-10-24 12:00";
  CAF_CHECK(fill("0 7,18 * * *") == "S");
}

CAF_TEST(a repeated hour has two runs) {
  from = "2026-10-25 01:00";
  to = "2026-10-25 03:00";
  CAF_CHECK(fill("0 * * * *") == "SSSS");
  CAF_CHECK(fill("0 * * * *") == "OOOO");
}

CAF_TEST(a day stays failed until a repetition succeeds) {
  CAF_CHECK(fill("0 4 * * *", proto::FAILED) == "SSS");
  CAF_CHECK(fill("0 2 * * *") == "FFF");
  request.again = true;
  CAF_CHECK(fill("0 4 * * *", proto::FAILED) == "SSS");
  CAF_CHECK(fill("0 4 * * SUN") == "S");
  request.again = false;
  CAF_CHECK(fill("0 4 * * *") == "FOF");
  for (auto& [key, x] : runs)
    CAF_CHECK(time_of_firing(key) && !day_of_firing(key).empty());
}

CAF_TEST(other parameters are no success) {
  CAF_CHECK(fill("@daily") == "SSS");
  request.parameters["region"] = "eu";
  CAF_CHECK(fill("@daily") == "OOO");
  request.parameters["region"] = "{{date}}";
  CAF_CHECK(fill("@daily") == "DDD");
  request.again = true;
  CAF_CHECK(fill("@daily") == "SSS");
  request.again = false;
  CAF_CHECK(fill("@daily") == "OOO");
  request.parameters.clear();
  CAF_CHECK(fill("@daily") == "OOO");
}

CAF_TEST(a new parameter counts only if it is given) {
  CAF_CHECK(fill("@daily") == "SSS");
  (*flow.mutable_parameters())["depth"] = "1";
  CAF_CHECK(fill("@daily") == "OOO");
  request.parameters["depth"] = "2";
  CAF_CHECK(fill("@daily") == "DDD");
  request.parameters["width"] = "2";
  runs.clear();
  CAF_CHECK(!plan("0 0 1 1 *").start(0).has_value());
}

CAF_TEST(a key without a summary has no outcome) {
  fill("@daily");
  runs.begin()->second.clear_summary();
  CAF_CHECK(fill("@daily") == "UOO");
}

CAF_TEST(runs for events and of other flows stand for no time) {
  fill("0 0 * * SAT");
  runs.begin()->second.mutable_summary()->set_flow("g");
  auto key = event_key("p/f", request.last - 3'600, "17");
  runs[key].set_key(key);
  CAF_CHECK(fill("@daily") == "SSS");
}

CAF_TEST(a separate trigger gives its name and zone and parameters) {
  trigger.set_name("p/mondays");
  (*trigger.mutable_with())["region"] = "us-{{date}}";
  auto x = plan("0 0 * * MON");
  auto start = x.start(x.zone().parse("2026-10-26").value()).value();
  CAF_CHECK(start.idempotency_key()
            == "@p/mondays/2026-10-26T00:00[Europe/Berlin]");
  CAF_CHECK(start.zone() == "Europe/Berlin");
  CAF_CHECK(start.parameters().at("region") == "us-2026-10-26");
  CAF_CHECK(fill("0 0 * * MON") == "S");
  CAF_CHECK(fill("0 6 * * MON") == "O");
}

CAF_TEST(runs from before a separate trigger count if they did its work) {
  CAF_CHECK(fill("@daily") == "SSS");
  trigger.set_name("p/eu");
  CAF_CHECK(fill("0 6 * * *") == "OOO");
  trigger.set_name("p/us");
  (*trigger.mutable_with())["region"] = "us";
  CAF_CHECK(fill("0 6 * * *") == "SSS");
}

CAF_TEST_FIXTURE_SCOPE_END()
