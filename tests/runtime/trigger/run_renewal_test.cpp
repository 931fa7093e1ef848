// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/run_renewal.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/run_replacements.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// A run of a flow with the jobs a, b and sub. The job sub runs a nested flow.
struct fixture {
  fixture() {
    outer.set_name("p/f");
    (*outer.mutable_parameters())["day"] = "{{date}}";
    (*outer.mutable_parameters())["size"] = "1";
    add(outer, "a");
    add(outer, "b");
    auto& sub = add(outer, "sub");
    sub.clear_task();
    sub.set_flow("p/inner");
    inner.set_name("p/inner");
    add(inner, "x");
    flow_parameters given;
    given["size"] = "5";
    run = start_flow(outer, given, {1'700'000'000}, finder()).value();
    run.set_idempotency_key("k");
  }

  static proto::FlowJob& add(proto::Flow& to, const std::string& name) {
    auto& x = *to.add_jobs();
    x.set_name(name);
    x.mutable_task()->set_kind("noop");
    return x;
  }

  flow_finder finder() const {
    return [this](const std::string& name) {
      return name == inner.name() ? &inner : &outer;
    };
  }

  /// Returns the current definitions of the flows and the trigger.
  definition_list latest() const {
    definition_list out;
    *out.Add()->mutable_flow() = outer;
    *out.Add()->mutable_flow() = inner;
    *out.Add()->mutable_trigger() = trigger;
    return out;
  }

  /// Returns whether there is a warning that the run's flow has changed.
  bool warns() const {
    proto::RunOrigin x;
    x.set_flow(run.flow().flow().name());
    x.set_digest(digest_of(run.flow()));
    return !warn_of_change(x, latest()).empty();
  }

  /// Returns whether a retry with --latest is refused because of *why*.
  bool refuses(const std::string& why) const {
    auto made = renew_run(run, latest());
    return !made
           && made.error().message
                == why + "; start a new run, or retry without --latest";
  }

  /// Returns the run as a retry with --latest would make it.
  proto::FlowRun renewed() const {
    auto made = renew_run(run, latest());
    CAF_REQUIRE(made);
    CAF_CHECK(made.value().idempotency_key() == run.idempotency_key());
    CAF_CHECK(check_run(made.value()));
    return made.value().flow();
  }

  proto::Flow outer;
  proto::Flow inner;
  proto::Trigger trigger;
  proto::TaskSpec run;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_renewal_tests, fixture)

CAF_TEST(another order or schedule is no change) {
  outer.mutable_jobs()->SwapElements(0, 1);
  outer.mutable_trigger()->add_cron("@daily");
  CAF_CHECK(!warns());
  CAF_CHECK(renewed().flow().jobs(0).name() == "a");
}

CAF_TEST(a run from a file has no latest definition) {
  run.mutable_flow()->set_is_from_file(true);
  CAF_CHECK(refuses("it was started from a file"));
}

CAF_TEST(a run keeps the table that it was started with) {
  outer.mutable_jobs(0)->mutable_task()->mutable_split()->add_items("stored");
  run = start_flow(outer, {}, {1'700'000'000}, finder()).value();
  auto other = outer;
  other.mutable_jobs(0)->mutable_task()->mutable_split()->set_items(0, "own");
  proto::Replaced what;
  what.add_tables("a");
  CAF_REQUIRE(replace_in_run(what, other, *run.mutable_flow()));
  CAF_CHECK(!warns());
  outer.mutable_jobs(1)->mutable_task()->set_text("new");
  CAF_CHECK(warns());
  *run.mutable_flow() = renewed();
  CAF_CHECK(run.flow().flow().jobs(0).task().split().items(0) == "own");
  CAF_CHECK(!warns());
}

CAF_TEST(a change in a nested flow counts) {
  inner.mutable_jobs(0)->mutable_task()->set_text("new");
  CAF_CHECK(warns());
  CAF_CHECK(renewed().flows(0).jobs(0).task().text() == "new");
  add(inner, "y");
  CAF_CHECK(refuses("job 'y' of p/inner was added"));
  inner.set_name("p/other");
  CAF_CHECK(refuses("p/inner is not defined any more"));
}

CAF_TEST(jobs keep their positions) {
  outer.mutable_jobs(1)->add_after("a");
  CAF_CHECK(renewed().flow().jobs(1).after_size() == 1);
  outer.mutable_jobs(1)->clear_after();
  outer.mutable_jobs(0)->add_after("b");
  CAF_CHECK(refuses("job 'a' of p/f now waits for a job that came after it"));
  outer.mutable_jobs(2)->clear_flow();
  CAF_CHECK(refuses("'flow' has changed in job 'sub' of p/f"));
  outer.mutable_jobs()->RemoveLast();
  CAF_CHECK(refuses("job 'sub' of p/f was removed"));
}

CAF_TEST(parameters keep their values) {
  auto& defaults = *outer.mutable_parameters();
  defaults["size"] = "2";
  defaults["mode"] = "fast";
  auto values = renewed().parameters();
  CAF_CHECK(values["size"] == "5" && values["mode"] == "fast");
  CAF_CHECK(values["day"] == "2023-11-14");
  defaults["day"] = "today";
  CAF_CHECK(refuses("the parameter 'day' would get another value"));
  defaults.erase("day");
  CAF_CHECK(!renewed().parameters().contains("day"));
  defaults["mode"] = "";
  CAF_CHECK(refuses("p/f needs the parameter 'mode'"));
}

CAF_TEST(a trigger supplies new parameters but changes none) {
  trigger.set_name("p/t");
  trigger.set_flow("p/f");
  (*trigger.mutable_with())["size"] = "5";
  run.mutable_flow()->set_trigger("p/t");
  (*outer.mutable_parameters())["mode"] = "";
  (*trigger.mutable_with())["mode"] = "slow";
  CAF_CHECK(renewed().parameters().at("mode") == "slow");
  (*trigger.mutable_with())["size"] = "6";
  CAF_CHECK(refuses("the parameter 'size' would get another value"));
}

CAF_TEST(the task of a trigger is a flow) {
  trigger.set_name("p/t");
  trigger.mutable_task()->set_kind("noop");
  run = make_firing(trigger, 1, nullptr, R"({"a":1})").value();
  CAF_CHECK(!warns());
  trigger.mutable_task()->set_text("new");
  CAF_CHECK(warns());
  CAF_CHECK(renewed().flow().jobs(0).task().text() == "new");
  CAF_CHECK(renewed().event() == R"({"a":1})");
}

CAF_TEST(a job keeps its progress while it does the same work) {
  proto::TaskSpec before;
  before.mutable_exec()->add_argv("old");
  auto now = before;
  now.mutable_timeouts()->mutable_total()->set_seconds(60);
  now.mutable_exec()->set_stop_signal("INT");
  now.mutable_exec()->mutable_files()->mutable_resume_every()->set_seconds(60);
  now.mutable_exec()->mutable_files()->add_outputs("model");
  CAF_CHECK(may_keep_progress(before, now));
  now.mutable_exec()->set_argv(0, "new");
  CAF_CHECK(!may_keep_progress(before, now));
  before.mutable_split()->set_count(2);
  now = before;
  now.add_labels("gpu=yes");
  now.mutable_exec()->mutable_resources()->set_ram_bytes(1 << 30);
  now.mutable_split()->set_max_failed("1");
  CAF_CHECK(may_keep_progress(before, now));
  now.mutable_exec()->set_argv(0, "new");
  CAF_CHECK(!may_keep_progress(before, now) && has_same_shape(before, now));
  now.mutable_split()->set_count(3);
  CAF_CHECK(!has_same_shape(before, now));
}

CAF_TEST(a parameter without a value gets one only from its trigger) {
  trigger.set_name("p/t");
  trigger.set_flow("p/f");
  (*trigger.mutable_with())["size"] = "{{event.size}}";
  run = make_firing(trigger, 0, finder(), "{}").value();
  run.mutable_flow()->set_trigger("p/t");
  CAF_CHECK(renewed().parameter_errors().contains("size"));
  (*trigger.mutable_with())["size"] = "{{event.size:-3}}";
  auto fixed = renewed();
  CAF_CHECK(fixed.parameter_errors().empty()
            && fixed.parameters().at("size") == "3");
  trigger.Clear();
  CAF_CHECK(renewed().parameter_errors().contains("size"));
}

CAF_TEST_FIXTURE_SCOPE_END()
