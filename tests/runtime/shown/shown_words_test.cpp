// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/shown/cluster_words.hpp"
#include "runtime/shown/task_words.hpp"
#include "runtime/shown/trigger_words.hpp"
#include "runtime/task/result_list.hpp"
#include "runtime/text/strings.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

constexpr int64_t shown_now = 1'000'000;

proto::Task task_in(proto::TaskState state, uint32_t attempt = 1) {
  proto::Task x;
  x.set_state(state);
  x.set_attempt(attempt);
  return x;
}

proto::Shown shown_of(proto::Task x) {
  add_shown(x, shown_now);
  return x.shown();
}

std::string took_of(const proto::Task& x) {
  return shown_of(x).took();
}

std::string actions_of(const proto::Shown& x) {
  return join(x.actions(), " ");
}

} // namespace

CAF_TEST(the time of a task leaves out all waiting) {
  auto x = task_in(proto::CANCELLED, 0);
  x.set_changed_ms(900'000);
  CAF_CHECK_EQUAL(took_of(x), "");
  x.set_began_ms(300'000);
  CAF_CHECK_EQUAL(took_of(x), "10m");
  x.set_ran_until_ms(305'000);
  CAF_CHECK_EQUAL(took_of(x), "5.0s");
  x.set_state(proto::WAITING);
  CAF_CHECK_EQUAL(took_of(x), "");
}

CAF_TEST(a pause holds a run but not a running attempt) {
  auto x = task_in(proto::RUNNING);
  x.set_paused(true);
  CAF_CHECK_EQUAL(shown_state(x), "running");
  x.mutable_jobs();
  CAF_CHECK_EQUAL(shown_state(x), "paused");
  CAF_CHECK_EQUAL(actions_of(shown_of(x)), "change resume cancel");
  x.set_paused_with_parent(true);
  CAF_CHECK_EQUAL(actions_of(shown_of(x)), "change cancel");
  x.set_cancel_requested(true);
  CAF_CHECK_EQUAL(shown_state(x), "being cancelled");
  CAF_CHECK_EQUAL(actions_of(shown_of(x)), "");
}

CAF_TEST(the version of a task outlasts its automatic retries) {
  auto version = [](proto::TaskState state, uint32_t attempt) {
    return shown_of(task_in(state, attempt)).version();
  };
  CAF_CHECK(version(proto::RUNNING, 1) == version(proto::WAITING, 7));
  CAF_CHECK(version(proto::WAITING, 0) != version(proto::RUNNING, 1));
  CAF_CHECK(version(proto::RUNNING, 1) != version(proto::FAILED, 1));
  CAF_CHECK(version(proto::FAILED, 1) != version(proto::FAILED, 2));
}

CAF_TEST(the results of many pieces are not called lost) {
  proto::Task x;
  x.set_result_lost(std::string{results_too_large});
  CAF_CHECK(!result_note(x).contains("lost"));
  x.set_result_lost("it has a secret");
  CAF_CHECK_EQUAL(result_note(x), "lost: it has a secret");
}

CAF_TEST(a firing with a run was skipped and not missed) {
  proto::LastRun x;
  x.set_state(proto::SKIPPED);
  CAF_CHECK(show_last_run(x).state() == "missed");
  x.set_id("1.1.1");
  CAF_CHECK(show_last_run(x).state() == "skipped");
}

CAF_TEST(a trigger says why it has no next time) {
  proto::TriggersReply::Item x;
  auto& schedule
    = *x.mutable_definition()->mutable_trigger()->mutable_schedule();
  CAF_CHECK(show_trigger(x, shown_now).state() == "never");
  schedule.add_on("paid");
  CAF_CHECK(show_trigger(x, shown_now).state() == "on its event");
  x.set_trouble("there is no flow one/gone");
  CAF_CHECK(show_trigger(x, shown_now).state() == "cannot start");
}

CAF_TEST(only what can work is offered for nodes and services) {
  proto::NodesReply nodes;
  nodes.add_nodes()->set_state("left");
  add_shown(nodes, shown_now);
  CAF_CHECK_EQUAL(actions_of(nodes.nodes(0).shown()), "forget");
  proto::ServiceRow crashing;
  crashing.add_places()->set_status(proto::SERVICE_FAILED);
  CAF_CHECK_EQUAL(actions_of(show_service(crashing)), "stop");
}
