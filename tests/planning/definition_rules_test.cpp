// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/definition_rules.hpp"

#include "planning/definition_removals.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/query/firing_walk.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/tables/formats.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture {
  fixture() {
    proto::DefinitionCommand x;
    auto& flow = *x.add_put();
    flow.set_name("bank/nightly");
    run_fixture::add(flow, "a");
    x.add_put_calendars()->set_name("holidays");
    *x.add_put_triggers() = trigger("ops/t");
    x.mutable_put_triggers(0)->mutable_schedule()->add_except("holidays");
    apply(x);
  }

  static proto::Trigger trigger(const std::string& name) {
    proto::Trigger x;
    x.set_name(name);
    x.mutable_schedule()->add_cron("@hourly");
    x.set_flow("bank/nightly");
    return x;
  }

  proto::DefinitionOutcome apply(const proto::DefinitionCommand& x) {
    proto::Command command;
    *command.mutable_definition() = x;
    return aut.run(command).definition();
  }

  std::string complaint(const proto::DefinitionCommand& x) {
    return aut.read([&](const table_view& view) {
      auto okay = check_change(view, x);
      return okay ? std::string{} : okay.error().message;
    });
  }

  proto::DefinitionRow row(const std::string& name) {
    return aut.read([&](const table_view& view) {
      return get_trigger(view, name).value_or(proto::DefinitionRow{});
    });
  }

  machine aut;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(definition_rules_tests, fixture)

CAF_TEST(nothing goes that a trigger needs) {
  proto::DefinitionCommand flow;
  flow.add_remove("bank/nightly");
  CAF_CHECK_EQUAL(complaint(flow),
                  "the trigger 'ops/t' starts the flow 'bank/nightly'");
  proto::DefinitionCommand calendar;
  calendar.add_remove_calendars("holidays");
  CAF_CHECK_EQUAL(complaint(calendar),
                  "the trigger 'ops/t' needs the calendar 'holidays'");
  CAF_MESSAGE("unless the trigger goes as well");
  flow.add_remove_triggers("ops/t");
  CAF_CHECK_EQUAL(complaint(flow), "");
  CAF_CHECK(!apply(flow).has_error());
  CAF_CHECK(!row("ops/t").has_trigger());
}

CAF_TEST(a flow and a calendar can be renamed along with their trigger) {
  proto::DefinitionCommand x;
  x.add_remove("bank/nightly");
  x.add_remove_calendars("holidays");
  auto& flow = *x.add_put();
  flow.set_name("bank/night");
  run_fixture::add(flow, "a");
  x.add_put_calendars()->set_name("closed");
  auto& y = *x.add_put_triggers() = trigger("ops/t");
  y.mutable_schedule()->add_except("closed");
  CAF_CHECK_EQUAL(complaint(x),
                  "the trigger 'ops/t' starts the flow 'bank/nightly'");
  y.set_flow("bank/night");
  CAF_CHECK_EQUAL(complaint(x), "");
}

CAF_TEST(pruning removes only what is from the files and unused) {
  unwrap(aut.store().apply(
    [](table_view& view) {
      auto x = get_definition(view, definition_kind::flow, "bank/nightly");
      x->set_file(7);
      put_definition(view, *x);
    },
    {{aut.store().applied() + 1, 1}, {}}));
  proto::Request asked;
  asked.mutable_change_flows()->add_pruned_files(7);
  auto& x = *asked.mutable_change_flows()->mutable_change();
  x.add_remove("bank/nightly");
  x.add_remove_triggers("ops/t");
  auto prune = [&] {
    return aut.read([&](auto& view) {
      auto okay = check_pruning(view, asked);
      return okay ? "" : okay.error().message;
    });
  };
  CAF_CHECK_EQUAL(prune(), "");
  CAF_CHECK(x.remove_size() == 1 && x.remove_triggers_size() == 0);
  proto::DefinitionCommand other;
  auto& outer = *other.add_put();
  outer.set_name("bank/outer");
  outer.add_jobs()->set_flow("bank/nightly");
  apply(other);
  CAF_CHECK_EQUAL(prune(),
                  "the flow 'bank/outer' runs the flow 'bank/nightly'");
  outer.clear_jobs();
  outer.mutable_trigger()->add_on("ended:bank/nightly");
  apply(other);
  CAF_CHECK_EQUAL(prune(),
                  "the flow 'bank/outer' waits for the end of 'bank/nightly'");
  asked.set_by("token somebody");
  CAF_CHECK_EQUAL(prune(), "");
  CAF_CHECK_EQUAL(x.remove_size(), 0);
}

CAF_TEST(a trigger starts what is there) {
  proto::DefinitionCommand x;
  auto& y = *x.add_put_triggers() = trigger("ops/u");
  CAF_CHECK_EQUAL(complaint(x), "");
  y.set_flow("bank/nightli");
  CAF_CHECK_EQUAL(complaint(x), "ops/u: flow: there is no flow 'bank/nightli'");
  y.clear_flow();
  CAF_CHECK(complaint(x).starts_with("ops/u: command: is missing"));
  y = trigger("ops/u");
  (*y.mutable_with())["day"] = "7";
  CAF_CHECK_EQUAL(complaint(x),
                  "ops/u: with: bank/nightly has no parameter 'day'");
  y = trigger("ops/u");
  y.mutable_schedule()->set_cron(0, "0 0 31 2 *");
  CAF_CHECK(complaint(x).starts_with("ops/u: cron: it never runs"));
}

CAF_TEST(a flow and a trigger do not share a name) {
  proto::DefinitionCommand x;
  auto& flow = *x.add_put();
  flow.set_name("ops/t");
  run_fixture::add(flow, "a");
  CAF_CHECK_EQUAL(complaint(x), "");
  flow.mutable_trigger()->add_cron("@daily");
  CAF_CHECK(complaint(x).starts_with("there is already a trigger 'ops/t'"));
}

CAF_TEST(earlier times do not count once the schedule changes) {
  auto since = row("ops/t").since_ms();
  CAF_CHECK_EQUAL(since, aut.now_ms);
  aut.now_ms += 1'000;
  proto::DefinitionCommand x;
  *x.add_put_triggers() = row("ops/t").trigger();
  x.mutable_put_triggers(0)->mutable_task()->set_kind("noop");
  apply(x);
  CAF_CHECK_EQUAL(row("ops/t").since_ms(), since);
  CAF_CHECK_EQUAL(row("ops/t").revision(), 2u);
  x.mutable_put_triggers(0)->mutable_schedule()->set_zone("Asia/Tokyo");
  apply(x);
  CAF_CHECK_EQUAL(row("ops/t").since_ms(), aut.now_ms);
  CAF_MESSAGE("nor do those in a pause");
  proto::DefinitionCommand pause;
  pause.add_pause("ops/t");
  apply(pause);
  CAF_CHECK(row("ops/t").paused());
  aut.now_ms += 1'000;
  proto::DefinitionCommand resume;
  resume.add_resume("ops/t");
  apply(resume);
  CAF_CHECK(!row("ops/t").paused());
  CAF_CHECK_EQUAL(row("ops/t").since_ms(), aut.now_ms);
  resume.add_resume("ops/none");
  CAF_CHECK(apply(resume).has_error());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(what has run for a time is known after the run is forgotten) {
  run_fixture shard;
  auto flow = run_fixture::flow();
  run_fixture::add(flow, "a");
  auto submit = [&](const std::string& key) {
    auto spec = unwrap(start_flow(flow, {}, {1'700'000'000}, nullptr));
    spec.set_idempotency_key(key);
    return shard.submit(spec);
  };
  auto key = firing_key("p/f", 1'700'000'000, {});
  auto run = submit(key);
  auto other = submit("mine");
  for (auto& id : {run, other})
    shard.work(run_fixture::job(id, 0), proto::SUCCEEDED);
  proto::Command forget;
  for (auto& id : {run, other})
    *forget.mutable_forget()->add_ids() = id;
  forget.mutable_forget()->set_keep_firings(true);
  CAF_CHECK_EQUAL(shard.run(forget).forget().forgotten(), 2u);
  CAF_CHECK_EQUAL(submit(key).sequence(), run.sequence());
  CAF_CHECK(submit("mine").sequence() != other.sequence());
  CAF_MESSAGE("but not for ever");
  firing_walk walk;
  auto due = [&](int64_t before) {
    return shard.aut.read(
      [&](const table_view& view) { return walk.next(view, before); });
  };
  CAF_CHECK(due(1'700'000'000).due.empty());
  auto found = due(1'700'000'000 + 86'400);
  CAF_REQUIRE_EQUAL(found.due.size(), 1u);
  CAF_CHECK(found.finished);
  proto::Command erase;
  *erase.mutable_forget()->add_keys() = found.due.front();
  shard.run(erase);
  CAF_CHECK(submit(key).sequence() != run.sequence());
  CAF_MESSAGE("keys of runs that are there stay");
  shard.run(erase);
  CAF_CHECK(due(1'700'000'000 + 86'400).due.empty());
}
