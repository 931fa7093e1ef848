// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/attempt_runner.hpp"

#include "runtime/lease/attempt_end.hpp"
#include "runtime/task/attempt_ref.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Runs a command with a limit of 10 s.
struct fixture {
  fixture() {
    step.now += 1h;
    step.wall_ms = 1'000'000;
    proto::Welcome welcome;
    proto::TaskSpec spec;
    spec.set_kind("exec");
    spec.set_reuse(true);
    spec.mutable_timeouts()->mutable_attempt()->set_seconds(10);
    auto& assignment = *welcome.add_accepted();
    assign_ref(*assignment.mutable_ref(), key);
    assignment.set_spec(spec.SerializeAsString());
    aut.on_connected(step, welcome);
    aut.on_run_event(step, {key, run_started{step.wall_ms}});
  }

  runner_options options() const {
    runner_options out;
    out.pool = pool;
    out.kinds["exec"].set_name("exec");
    out.kinds_with_folder = {"exec"};
    out.next_launch_id = [] { return 1; };
    return out;
  }

  template <class Action>
  const Action* last() const {
    const Action* out = nullptr;
    for (auto& x : step.actions)
      if (auto* found = std::get_if<Action>(&x))
        out = found;
    return out;
  }

  bool stops_after(std::chrono::seconds time) {
    step.now += time;
    aut.on_tick(step);
    return last<worker_actions::stop_run>() != nullptr;
  }

  /// Changes the limit to 20 s, and returns the confirmation.
  proto::TimeLimit extend() {
    proto::StopAttempts order;
    auto& limit = *order.add_limits();
    assign_ref(*limit.mutable_ref(), key);
    limit.set_limit_ms(20'000);
    aut.on_stop_orders(step, order);
    proto::Report report;
    aut.fill(report);
    return report.confirmed().at(0);
  }

  const attempt_key key{{1, 1, 1}, 1};
  std::shared_ptr<slot_pool> pool = std::make_shared<slot_pool>(2);
  attempt_runner aut{options()};
  worker_step step;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(attempt_runner_tests, fixture)

CAF_TEST(the limit holds without a manager) {
  aut.on_disconnected(step);
  CAF_CHECK(!stops_after(9s));
  CAF_CHECK(stops_after(1s));
}

CAF_TEST(an exit that the stop has not reached counts) {
  CAF_CHECK(stops_after(10s));
  aut.on_run_event(step, {key, run_succeeded{}});
  aut.on_run_event(step, {key, run_ended{succeeded("")}});
  CAF_CHECK(aut.table().end_of(key)->outcome() == proto::SUCCEEDED);
}

CAF_TEST(a success revokes a stop for a stall) {
  proto::StopAttempts order;
  order.set_reason(proto::STALLED);
  assign_ref(*order.add_refs(), key);
  aut.on_stop_orders(step, order);
  aut.on_run_event(step, {key, run_succeeded{}});
  aut.on_stop_orders(step, order);
  aut.on_run_event(step, {key, run_ended{succeeded("")}});
  CAF_CHECK(aut.table().end_of(key)->outcome() == proto::SUCCEEDED);
}

CAF_TEST(the upload of a last checkpoint outlasts the stop at the limit) {
  CAF_CHECK(stops_after(10s));
  aut.on_run_event(step, {key, run_transfers{"storing its checkpoint", true}});
  stops_after(60s);
  CAF_CHECK(!aut.table().end_of(key));
  aut.on_run_event(step, {key, run_ended{failed("signal_15", "")}});
  CAF_CHECK(aut.table().end_of(key)->reason() == proto::ATTEMPT_TIMEOUT);
}

CAF_TEST(an attempt that ends after it was given up is released again) {
  CAF_CHECK(stops_after(10s));
  stops_after(1h);
  proto::Report report;
  aut.fill(report);
  CAF_REQUIRE(report.finishes_size() == 1);
  aut.on_acknowledged(step, report.number());
  CAF_CHECK(last<worker_actions::release_attempts>());
  step.actions.clear();
  aut.on_run_event(step, {key, run_ended{failed("signal_9", "")}});
  CAF_REQUIRE(last<worker_actions::release_attempts>());
  CAF_CHECK(last<worker_actions::release_attempts>()->launch_ids.size() == 1);
  // A later attempt may have taken over its folder.
  CAF_CHECK(last<worker_actions::release_attempts>()->others.empty());
}

CAF_TEST(an adopted command still knows that its outputs may be reused) {
  auto note = last<worker_actions::start_run>()->note;
  CAF_CHECK(note.value_or(proto::AttemptNote{}).spec().reuse());
}

CAF_TEST(an adopted rank reports that it is in no round) {
  auto note
    = last<worker_actions::start_run>()->note.value_or(proto::AttemptNote{});
  note.mutable_rank()->set_number(1);
  aut = attempt_runner{options()};
  aut.adopt(step, {{1, note}}, {});
  aut.on_run_event(step, {key, run_started{step.wall_ms}});
  proto::Report report;
  aut.fill(report);
  CAF_REQUIRE(report.attempts_size() == 1);
  CAF_CHECK(report.attempts(0).has_rank());
  CAF_CHECK(!report.attempts(0).rank().has_round());
}

CAF_TEST(an adopted rank of an MPI job is told to finish) {
  proto::TaskSpec spec;
  spec.set_kind("exec");
  spec.mutable_exec()->set_nodes(2);
  spec.mutable_exec()->add_argv("mpirun");
  proto::Welcome welcome;
  auto& assignment = *welcome.add_accepted();
  assign_ref(*assignment.mutable_ref(), key);
  assignment.set_spec(spec.SerializeAsString());
  aut = attempt_runner{options()};
  aut.on_connected(step, welcome);
  auto note
    = last<worker_actions::start_run>()->note.value_or(proto::AttemptNote{});
  note.mutable_rank()->set_number(1);
  aut = attempt_runner{options()};
  aut.adopt(step, {{1, note}}, {});
  proto::StopAttempts orders;
  auto& order = *orders.add_ranks();
  assign_ref(*order.mutable_ref(), key);
  order.set_finish(true);
  aut.on_stop_orders(step, orders);
  CAF_CHECK(last<worker_actions::warn_run>());
}

CAF_TEST(a confirmed limit survives an adoption) {
  CAF_CHECK(!extend().is_too_late());
  auto next = options();
  next.limits = last<worker_actions::save_limits>()->limits;
  auto note = last<worker_actions::start_run>()->note;
  aut = attempt_runner{next};
  aut.adopt(step, {{1, note.value_or(proto::AttemptNote{})}}, {});
  aut.on_run_event(step, {key, run_started{step.wall_ms - 15'000}});
  CAF_CHECK(!stops_after(4s));
  CAF_CHECK(stops_after(1s));
}

CAF_TEST(new excludes reach the command and survive an adoption) {
  proto::StopAttempts order;
  auto& limit = *order.add_limits();
  assign_ref(*limit.mutable_ref(), key);
  limit.mutable_files()->add_excludes("scratch");
  aut.on_stop_orders(step, order);
  CAF_REQUIRE(last<worker_actions::change_excludes>());
  extend(); // A limit without excludes keeps them.
  auto next = options();
  next.limits = last<worker_actions::save_limits>()->limits;
  auto note = last<worker_actions::start_run>()->note;
  step.actions.clear();
  aut = attempt_runner{next};
  aut.adopt(step, {{1, note.value_or(proto::AttemptNote{})}}, {});
  CAF_REQUIRE(last<worker_actions::change_excludes>());
  CAF_CHECK(last<worker_actions::change_excludes>()->files.excludes_size()
            == 1);
  limit.mutable_files()->clear_excludes();
  aut.on_stop_orders(step, order);
  CAF_CHECK(last<worker_actions::change_excludes>()->files.excludes().empty());
}

CAF_TEST(a limit that comes after the stop is reported as too late) {
  CAF_CHECK(stops_after(10s));
  CAF_CHECK(extend().is_too_late());
}

CAF_TEST(the error names a warning signal that has killed the command) {
  proto::StopAttempts order;
  auto& limit = *order.add_limits()
    = time_limit_of({.attempt = 9s, .warn_after = 1s, .warn_signal = "HUP"});
  assign_ref(*limit.mutable_ref(), key);
  aut.on_stop_orders(step, order);
  CAF_CHECK(!stops_after(1s) && last<worker_actions::warn_run>());
  auto end = failed("signal_1", "");
  end.set_exit_status(129);
  aut.on_run_event(step, {key, run_ended{end}});
  CAF_CHECK(
    aut.table().end_of(key)->error().message().ends_with("--warn-signal HUP"));
}

CAF_TEST(a success that is not reported yet survives the loss of its lease) {
  aut.on_run_event(step, {key, run_ended{succeeded("")}});
  proto::StopAttempts order;
  order.set_reason(proto::LEASE_EXPIRED);
  assign_ref(*order.add_refs(), key);
  aut.on_stop_orders(step, order);
  proto::Report report;
  aut.fill(report);
  CAF_CHECK(report.finishes_size() == 1 && report.finishes(0).may_be_late());
}

CAF_TEST(a rejected assignment does not block an offer) {
  const attempt_key next{key.task, 2};
  aut.reject(step, next, "the assignment arrived too late");
  proto::Hello hello;
  aut.add_offers(hello);
  CAF_CHECK(hello.offers_size() == 1 && !aut.table().holds(next));
}

CAF_TEST_FIXTURE_SCOPE_END()
