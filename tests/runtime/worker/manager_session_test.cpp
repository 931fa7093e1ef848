// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/manager_session.hpp"

#include "runtime/task/attempt_ref.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// The session of one of two shards, whose leader answers each report at once.
struct fixture {
  fixture() {
    step.now += 1h;
    step.boot_time = 1h;
    pool->join();
    pool->join();
  }

  runner_options options() const {
    runner_options out;
    out.pool = pool;
    out.kinds["plain"].set_name("plain");
    out.kinds["alone"].set_exclusive(true);
    return out;
  }

  void connect() {
    proto::Welcome welcome;
    welcome.set_lease_ms(10'000);
    aut.on_welcome(step, welcome, step.boot_time);
    pass(3s);
    pulls.clear();
    reports = 0;
  }

  /// Connects and runs a task, so that the lease is renewed.
  void connect_with_work() {
    connect();
    assign("plain");
    pass(2s);
    starts = 0;
  }

  void answer(const proto::Report& x) {
    ++reports;
    named += x.attempts_size();
    unsent_logs = x.unsent_logs();
    proto::ReportAck ack;
    ack.set_is_idle(x.is_idle());
    ack.set_drain(drain);
    if (confirms)
      *ack.mutable_may_start() = x.awaits_lease();
    aut.on_ack(step, x.number(), ack, step.boot_time);
  }

  void perform() {
    while (!step.actions.empty())
      for (auto& x : std::exchange(step.actions, {})) {
        if (auto* pull = std::get_if<worker_actions::send_pull>(&x))
          pulls.push_back(pull->message);
        if (auto* report = std::get_if<worker_actions::send_report>(&x))
          answer(report->request);
        starts += std::holds_alternative<worker_actions::start_run>(x) ? 1 : 0;
        stops += std::holds_alternative<worker_actions::stop_run>(x) ? 1 : 0;
        quits += std::holds_alternative<worker_actions::quit>(x) ? 1 : 0;
        renewals
          += std::holds_alternative<worker_actions::set_lease_end>(x) ? 1 : 0;
      }
  }

  void pass(std::chrono::milliseconds time) {
    for (; time.count() > 0; time -= 250ms) {
      step.now += 250ms;
      step.boot_time += 250ms;
      aut.on_flush(step);
      aut.on_tick(step);
      perform();
    }
  }

  void assign(const std::string& kind) {
    proto::Assignments x;
    x.set_number(++assignments);
    if (!kind.empty()) {
      proto::TaskSpec spec;
      spec.set_kind(kind);
      assign_ref(*x.add_items()->mutable_ref(), {{1, 1, assignments}, 1});
      x.mutable_items(0)->set_spec(spec.SerializeAsString());
    }
    aut.on_assignments(step, x);
    perform();
  }

  void other_shard_takes_slot() {
    CAF_REQUIRE(pool->take(1));
    pass(250ms);
  }

  std::shared_ptr<slot_pool> pool = std::make_shared<slot_pool>(8);
  attempt_runner runner{options()};
  manager_session aut{{}, runner};
  worker_step step;
  bool confirms = true;
  proto::DrainOrder drain = proto::NO_DRAIN;
  uint64_t assignments = 0;
  std::vector<proto::Pull> pulls;
  int reports = 0;
  int named = 0;
  int renewals = 0;
  int starts = 0;
  int stops = 0;
  int quits = 0;
  uint32_t unsent_logs = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(manager_session_tests, fixture)

CAF_TEST(a shard without work gets one pull and one report in five minutes) {
  connect();
  renewals = 0;
  pass(15min);
  CAF_CHECK_EQUAL(reports, 3);
  CAF_CHECK_EQUAL(pulls.size(), 3u);
  CAF_CHECK_EQUAL(renewals, 0);
}

CAF_TEST(a quiet worker reports unsent logs and stops only after them) {
  connect();
  for (auto n : {2U, 0U, 1U}) {
    step.unsent_logs = n;
    pass(250ms);
    CAF_CHECK(unsent_logs == n);
  }
  aut.shut_down(step);
  pass(14s);
  CAF_CHECK(quits == 0);
  pass(1s);
  CAF_CHECK(quits > 0);
}

CAF_TEST(a quiet shard learns only that the offer is stale until it asks) {
  connect();
  other_shard_takes_slot();
  other_shard_takes_slot();
  CAF_REQUIRE_EQUAL(pulls.size(), 1u);
  CAF_CHECK(pulls[0].is_last());
  assign("");
  pass(250ms);
  other_shard_takes_slot();
  CAF_REQUIRE_EQUAL(pulls.size(), 3u);
  CAF_CHECK(!pulls[2].is_last() && pulls[2].free() == 5);
  // Without work it gets only its part of the slots, but that offer is valid.
  pass(10s);
  CAF_REQUIRE_EQUAL(pulls.size(), 4u);
  CAF_CHECK(!pulls[3].is_last() && pulls[3].free() == 3);
  CAF_CHECK_EQUAL(reports, 0);
}

CAF_TEST(a shard with a lease gets reports and all changes) {
  connect();
  assign("plain");
  CAF_CHECK_EQUAL(starts, 1);
  pass(10s);
  pulls.clear();
  reports = 0;
  pass(10s);
  CAF_CHECK(reports == 10 && pulls.empty());
  other_shard_takes_slot();
  CAF_CHECK(!pulls.at(0).is_last());
}

CAF_TEST(an assignment needs no pull if the leader can predict the offer) {
  connect_with_work();
  pulls.clear();
  // Without ticks, which report the number of starts.
  auto assign_and_flush = [&](const std::string& kind) {
    assign(kind);
    step.now += 10ms;
    aut.on_flush(step);
    perform();
  };
  assign_and_flush("plain");
  CAF_CHECK(starts == 1 && pulls.empty());
  assign_and_flush("unknown kind");
  CAF_REQUIRE_EQUAL(pulls.size(), 1u);
  CAF_CHECK(pulls[0].seen() == assignments && pulls[0].free() == 6);
}

CAF_TEST(after a silence an attempt without changes is named once more) {
  connect();
  assign("plain");
  runner.on_run_event(step, {{{1, 1, 1}, 1}, run_started{1}});
  pass(30s);
  CAF_CHECK_EQUAL(named, 1);
  step.now += 10s;
  step.boot_time += 10s;
  pass(30s);
  CAF_CHECK_EQUAL(named, 2);
}

CAF_TEST(exclusive work from a quiet shard starts only after a renewal) {
  connect();
  pass(30s);
  confirms = false;
  assign("alone");
  pass(2s);
  CAF_CHECK_EQUAL(starts, 0);
  confirms = true;
  pass(1s);
  CAF_CHECK_EQUAL(starts, 1);
  pass(30s);
  CAF_CHECK(stops == 0 && !runner.needs_hello());
}

CAF_TEST(exclusive work that arrives after the lease is refused) {
  connect_with_work();
  step.boot_time += 10s;
  assign("alone");
  CAF_CHECK_EQUAL(starts, 0);
  assign("plain");
  pass(2s);
  CAF_CHECK_EQUAL(starts, 1);
  assign("alone");
  CAF_CHECK_EQUAL(starts, 2);
}

CAF_TEST(an answer after the lease does not save exclusive work) {
  connect_with_work();
  assign("alone");
  auto sent = step.boot_time + 5s;
  step.boot_time += 10s; // The process was frozen.
  aut.on_ack(step, 0, {}, sent);
  perform();
  CAF_CHECK(starts == 1 && stops == 1);
}

CAF_TEST(a drained worker reports until it is released) {
  drain = proto::MOVE_ATTEMPTS;
  connect();
  pass(5s);
  CAF_CHECK_EQUAL(reports, 5);
  drain = proto::NO_DRAIN;
  pass(5s);
  CAF_CHECK_EQUAL(reports, 6);
  CAF_CHECK(pulls.back().free() > 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
