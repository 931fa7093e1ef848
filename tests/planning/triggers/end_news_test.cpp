// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/end_news.hpp"

#include "planning/triggers/event_queue.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/last_run_concern.hpp"
#include "storage/rows/last_run_rows.hpp"
#include "tests/planning/trigger_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct run_end_fixture : trigger_fixture {
  run_end_fixture() {
    define(trigger("etl/nightly", "go"));
    define(trigger("ops/alert", "failed:*"));
  }

  /// Returns the report that a run of the flow *name* has ended in *state*.
  proto::RunEnd end_of(const std::string& name, proto::TaskState state) const {
    proto::RunEnd x;
    x.set_id("3.1.13");
    x.set_flow(name);
    x.set_trigger(name);
    x.set_state(state);
    x.set_scheduled_ms(now * 1'000);
    if (state != proto::SUCCEEDED) {
      x.mutable_cause()->set_text("price, on w2, exit 1: no price");
      x.mutable_cause()->set_path("3.1.13/price");
    }
    return x;
  }

  /// Records the end of a run, and returns the events that it raises.
  std::vector<proto::NoteCommand> record_end(const proto::RunEnd& x) {
    proto::EndedRequest ends;
    *ends.add_runs() = x;
    auto planned = cluster.read([&](const table_view& view) {
      return plan_end_news(
        view, ends, [&](auto& name) { return name == subscribed_event; });
    });
    commit(planned.last_runs);
    return planned.events;
  }

  /// Returns the record of the last run of *name*.
  proto::LastRun last(const std::string& name = "etl/nightly") const {
    return cluster.read([&](const table_view& view) {
      return get_last_run(view, definition_kind::trigger, name)
        .value_or(proto::LastRun{});
    });
  }

  std::string subscribed_event = "failed:*";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(end_news_tests, run_end_fixture)

CAF_TEST(a failure and a timeout are events with their cause) {
  for (auto* name : {"failed:*", "failed:etl/*", "failed:etl/nightly"})
    for (auto state : {proto::FAILED, proto::TIMED_OUT}) {
      subscribed_event = name;
      auto events = record_end(end_of("etl/nightly", state));
      CAF_REQUIRE_EQUAL(events.size(), 1u);
      CAF_CHECK(event_value(events[0].data(), "cause").ends_with("no price"));
      CAF_CHECK(event_value(events[0].data(), "of") == "etl/nightly");
      CAF_CHECK(is_about_failure(events[0].data()));
    }
  subscribed_event = "failed:et/*";
  CAF_CHECK(record_end(end_of("etl/nightly", proto::FAILED)).empty());
}

CAF_TEST(other ends raise no alarm) {
  for (auto state : {proto::SUCCEEDED, proto::CANCELLED, proto::SKIPPED})
    CAF_CHECK(record_end(end_of("etl/nightly", state)).empty());
  auto nested = end_of("etl/nightly", proto::FAILED);
  nested.set_is_nested(true);
  CAF_CHECK(record_end(nested).empty());
}

CAF_TEST(an alert never starts for its own failure) {
  auto own = end_of("ops/alert", proto::FAILED);
  CAF_CHECK(record_end(own).empty());
  CAF_MESSAGE("nor for that of a trigger that follows it");
  own.set_is_alert(true);
  subscribed_event = "ended:ops/alert";
  CAF_CHECK(is_about_failure(record_end(own).at(0).data()));
  auto follower = end_of("etl/nightly", proto::FAILED);
  follower.set_is_alert(true);
  subscribed_event = "failed:*";
  CAF_CHECK(record_end(follower).empty());
}

CAF_TEST(events that overlap start a trigger once) {
  proto::Schedule rules;
  rules.add_on("failed:etl/*");
  rules.add_on("failed:*");
  proto::Event event;
  event.set_name("failed:*");
  CAF_CHECK(is_wanted(rules, event));
  event.set_name("failed:etl/*");
  CAF_CHECK(!is_wanted(rules, event));
}

CAF_TEST(the end of a task with notify is an event with its owner) {
  proto::RunEnd x;
  x.set_id("3.1.7");
  x.set_product("lab");
  x.set_owner("ana");
  x.set_state(proto::SUCCEEDED);
  CAF_CHECK(record_end(x).empty());
  subscribed_event = "task-ended:lab";
  CAF_CHECK(event_value(record_end(x).at(0).data(), "owner") == "ana");
  x.set_state(proto::TIMED_OUT);
  for (auto* name : {"task-ended:lab", "task-failed:lab", "failed:*"}) {
    subscribed_event = name;
    CAF_CHECK(check_event(name).has_value());
    CAF_CHECK(event_value(record_end(x).at(0).data(), "task") == "3.1.7");
  }
}

CAF_TEST(firings that are skipped for an hour are reported until a run ends) {
  auto first = end_of("etl/nightly", proto::SUCCEEDED);
  for (auto i = 0; i < 3; ++i) {
    CAF_CHECK(!skips_for_long(last().skipped()));
    pass(1'800);
    auto x = end_of("etl/nightly", proto::SKIPPED);
    x.set_reason(proto::OVERLAPPED);
    record_end(x);
    record_end(x);
  }
  CAF_CHECK(skips_for_long(last().skipped()) && last().skipped().count() == 3);
  CAF_CHECK(!needs_attention(last()));
  record_end(end_of("etl/nightly", proto::CANCELLED));
  CAF_CHECK(last().skipped().count() == 0);
  record_end(first);
  CAF_CHECK(last().state() == proto::SUCCEEDED && !last().has_skipped());
}

CAF_TEST(a star stands for a whole name) {
  for (auto* name : {"failed:*", "failed:a/*", "failed:a/b"})
    CAF_CHECK(check_event(name).has_value());
  for (auto* name : {"failed:", "failed:a", "failed:*/b", "failed:a/b*"})
    CAF_CHECK(!check_event(name));
}

CAF_TEST(the last run is the one that was due last) {
  auto older = end_of("etl/nightly", proto::SUCCEEDED);
  record_end(older);
  auto succeeded = now * 1'000;
  pass(3'600);
  record_end(end_of("etl/nightly", proto::FAILED));
  record_end(older);
  record_end(end_of("etl/nightly", proto::CANCELLED));
  CAF_CHECK(last().succeeded_ms() == succeeded);
  CAF_REQUIRE(needs_attention(last()));
  auto berlin = unwrap(time_zone::find("Europe/Berlin"));
  auto concern = concern_of(last(), berlin, now);
  CAF_CHECK_EQUAL(
    concern.text(),
    "etl/nightly failed at 18:06 CEST: price, on w2, exit 1: no price");
  CAF_CHECK_EQUAL(concern.hint(), "coppice logs 3.1.13/price");
  CAF_MESSAGE("a run by hand counts");
  auto by_hand = end_of("etl/nightly", proto::SUCCEEDED);
  by_hand.clear_trigger();
  by_hand.set_key(fired_by_hand("etl/nightly") + "a/b");
  record_end(by_hand);
  CAF_CHECK(!needs_attention(last()));
}

CAF_TEST(the last run goes with its trigger) {
  auto failure = end_of("etl/nightly", proto::FAILED);
  record_end(failure);
  proto::DefinitionCommand removal;
  removal.add_remove_triggers("etl/nightly");
  commit(removal);
  record_end(failure);
  CAF_CHECK(last().ended_ms() == 0);
}

CAF_TEST(a time that passes without a run is missed) {
  for (auto rule : {proto::MISSED_SKIP, proto::MISSED_ONCE}) {
    auto name = "etl/hourly" + std::to_string(rule);
    auto x = trigger(name, "");
    x.mutable_schedule()->add_cron("0 * * * *");
    x.mutable_schedule()->set_missed(rule);
    define(x);
    work();
    pass(3'600);
    new_leader();
    work();
    CAF_CHECK(needs_attention(last(name)) == (rule == proto::MISSED_SKIP));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
