// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/firing.hpp"

#include "runtime/spec/retry_default.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <utility>

using namespace coppice;

namespace {

struct firing_fixture {
  firing_fixture() {
    trigger.set_name("p/t");
    flow.set_name("p/f");
    (*flow.mutable_parameters())["a"] = "{{date + 1d}}";
    flow.add_jobs()->set_name("job");
    flow.mutable_jobs(0)->mutable_task()->set_kind("noop");
  }

  proto::TaskSpec fire() const {
    return make_firing(trigger, 0, find, R"({"id": 7})").value();
  }

  std::string parameter_with(const char* text) {
    (*trigger.mutable_with())["a"] = text;
    return fire().flow().parameters().at("a");
  }

  proto::Trigger trigger;

  proto::Flow flow;

  flow_finder find = [this](auto&) { return &flow; };
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(firing_tests, firing_fixture)

CAF_TEST(parameters get dates and events and nothing else) {
  trigger.set_flow("p/f");
  CAF_CHECK(fire().flow().parameters().at("a") == "1970-01-02");
  CAF_CHECK(parameter_with("{{date - 1d:%y}} {{event.id}} {{{{x}}")
            == "69 7 {{x}}");
  CAF_CHECK(check_trigger_values(trigger));
  CAF_CHECK(parameter_with("{{ run }} {{time}}") == "{{ run }} 00:00");
  CAF_CHECK(check_trigger_values(trigger).error().message.starts_with(
    "with.a: '{{ run }}' has no value"));
}

CAF_TEST(a mistaken date in a command is found but not refused) {
  trigger.mutable_task()->mutable_exec()->add_argv("{{date - 1}}");
  CAF_CHECK(check_trigger_values(trigger).has_value());
  CAF_CHECK(check_trigger_dates(trigger).error().message.starts_with(
    "command: '{{date - 1}}'"));
}

CAF_TEST(a run has no time limit once its definition is applied) {
  auto apply = [&] {
    proto::DefinitionCommand x;
    *x.add_put() = flow;
    *x.add_put_triggers() = trigger;
    record_defaults(x);
    flow = x.put(0);
    trigger = x.put_triggers(0);
    return fire().timeouts().total().seconds();
  };
  CAF_CHECK(fire().timeouts().total().seconds() / 86'400 == 7);
  CAF_CHECK(apply() == 0);
  flow.mutable_timeout()->set_seconds(60);
  CAF_CHECK(apply() == 60);
  trigger.mutable_task()->set_kind("noop");
  CAF_CHECK(apply() == 0);
  trigger.mutable_task()->mutable_timeouts()->mutable_total()->set_seconds(60);
  CAF_CHECK(apply() == 0);
}

CAF_TEST(a run of an older trigger outlasts the timeout of its task) {
  auto& task = *trigger.mutable_task();
  task.set_kind("noop");
  auto days = [&] { return fire().timeouts().total().seconds() / 86'400; };
  CAF_CHECK(days() == 7);
  for (auto [own, of_run] :
       {std::pair{1, 7}, {7, 8}, {30, 31}, {0, 3'653}, {3'653, 3'653}}) {
    task.mutable_timeouts()->mutable_total()->set_seconds(int64_t{own}
                                                          * 86'400);
    CAF_CHECK(days() == of_run);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
