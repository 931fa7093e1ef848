// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/node_rule_review.hpp"
#include "planning/runs/retry_warnings.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/checkpoint_query.hpp"
#include "storage/query/task_query.hpp"
#include "tests/planning/change_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using test::machine;
using test::unwrap;

namespace {

struct fixture : test::change_fixture {
  using change_fixture::change_fixture;

  proto::Task task(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return unwrap(read_task(view, machine::key(id), true));
    });
  }

  /// Leases a task to *node* after its backoff, and returns a failure report
  /// for that attempt without applying it.
  proto::FinishCommand::Item failure_on(const proto::TaskRef& id,
                                        const std::string& node) {
    aut.now_ms = std::max(aut.now_ms, aut.row(id).due_ms());
    aut.wake(id);
    CAF_REQUIRE(run(pick(id, node)).lease().items(0).granted());
    auto out = machine::ending(id, aut.row(id).attempt(), proto::FAILED, node);
    out.set_avoid_ms(900'000);
    return out;
  }

  /// Returns a flow whose only job has *text* as its command.
  static proto::Flow flow_with(const std::string& text) {
    auto out = flow();
    auto& x = *add(out, "a").mutable_task();
    x = command(R"({"retry": {"attempts": 1}})");
    x.mutable_exec()->set_argv(0, text);
    return out;
  }

  /// Starts a run whose job fails after a checkpoint.
  proto::TaskRef fail_after_checkpoint() {
    auto id = start(flow_with("typo"));
    CAF_REQUIRE(lease(job(id, 0)));
    aut.save(job(id, 0), 1, 1, 0, "work", 4);
    finish(job(id, 0), proto::FAILED);
    settle();
    return id;
  }

  /// Returns a flow whose only job has one piece.
  static proto::Flow split_flow() {
    auto out = flow_with("typo");
    out.mutable_jobs(0)->set_split("1");
    return out;
  }

  proto::TaskRef first_piece(const proto::TaskRef& id) const {
    return machine::ref(parts_of(machine::key(id), aut.row(id)).first);
  }

  /// Changes a failed piece to weight 2, in a job whose priority the retry
  /// resets.
  uint32_t weight_of_corrected_piece() {
    auto x = split_flow();
    x.set_priority(2);
    x.mutable_jobs(0)->mutable_task()->set_priority(2);
    auto id = start(x);
    CAF_CHECK_EQUAL(change(id, R"({"priority": 3})"), "");
    auto piece = first_piece(job(id, 0));
    work(piece, proto::FAILED);
    CAF_CHECK_EQUAL(change(piece, R"({"weight": 2})", change_mode::retry), "");
    CAF_CHECK(aut.queued(piece));
    return needs(piece).weight();
  }

  /// Changes a run to priority 3 after the start of a job has been planned.
  int32_t priority_of_starting_job() {
    auto x = flow_with("first");
    *add(x, "b", {"a"}).mutable_task() = command();
    auto id = start(x);
    CAF_REQUIRE(lease(job(id, 0)));
    finish(job(id, 0), proto::SUCCEEDED);
    auto start_of_b = next_plan();
    CAF_REQUIRE_EQUAL(start_of_b.turns.size(), 1u);
    run(unwrap(plan(id, R"({"priority": 3})")).command);
    carry_out(start_of_b);
    settle();
    return aut.row(job(id, 1)).priority();
  }

  /// Grows a task from 16 to 32 MiB under a node rule, and lifts the rule.
  uint64_t booked_mib_after_growth() {
    auto id = submit(command(R"({"retry": {"attempts": 2}, "exec": {"resources":
    {"ramBytes": 16777216, "ramMaxBytes": 67108864}}})"));
    aut.finish(failure_on(id, "n1"));
    CAF_REQUIRE(aut.row(id).has_node_rule());
    auto end = failure_on(id, "n2");
    end.set_reason(proto::PREEMPTED);
    end.set_started(false);
    end.mutable_error()->set_code("out_of_memory");
    aut.finish(end);
    proto::Command lift;
    auto& item = *lift.mutable_lift_rules()->add_items();
    *item.mutable_id() = id;
    item.set_attempt(2);
    run(lift);
    CAF_CHECK_EQUAL(aut.row(id).ram_bytes(), 32u << 20);
    return needs(id).ram_mib();
  }

  proto::CheckpointReply checkpoint_of(const proto::TaskRef& id) const {
    proto::CheckpointRequest x;
    x.set_id(to_string(machine::key(id)));
    return aut.read(
      [&](const table_view& view) { return unwrap(read_checkpoint(view, x)); });
  }

  std::string warning_for(const proto::RetryCommand& x) const {
    return aut.read(
      [&](const table_view& view) { return warn_of_retry(view, x); });
  }
};

/// Returns whether *text* contains *part*.
bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(change_tests, fixture)

CAF_TEST(the original spec with its key still finds a changed task) {
  auto spec = command(R"({"idempotencyKey": "k"})");
  auto id = submit(spec);
  CAF_CHECK_EQUAL(change(id, R"({"priority": 2})"), "");
  CAF_CHECK_EQUAL(change(id, R"({"timeouts": {"total": "2h"}})"), "");
  CAF_CHECK(aut.submit(item_of(spec)).duplicate());
  CAF_CHECK(aut.submit(item_of(spec_of(id))).has_error());
  CAF_REQUIRE_EQUAL(task(id).actions_size(), 2);
  CAF_CHECK(task(id).actions(1).what() == "timeout unset -> 2h");
}

CAF_TEST(a refused retry changes nothing) {
  auto id = submit(command());
  CAF_CHECK(
    has(change(id, R"({"priority": 2})", change_mode::retry), "has not ended"));
  CAF_CHECK(has(change(id, R"({"priority": 99})"), "priority"));
  CAF_CHECK_EQUAL(spec_of(id).priority(), 0);
}

CAF_TEST(a restart for a change is no try) {
  auto id = submit(command(R"({"retry": {"attempts": 1}})"));
  auto end = failure_on(id, "n1");
  CAF_CHECK_EQUAL(change(id, R"({"weight": 2})", change_mode::now), "");
  CAF_CHECK(aut.row(id).must_restart() && needs(id).weight() == 0);
  end.set_reason(proto::PREEMPTED);
  aut.finish(end);
  CAF_CHECK(aut.finish(end).repeated());
  CAF_CHECK(aut.attempts(id).at(0).reason() == proto::OPTIONS_CHANGED);
  CAF_CHECK(aut.queued(id) && needs(id).weight() == 2);
}

CAF_TEST(from format 28 on a change rules out commands but not folders) {
  for (auto format : {kept_changes_format, lasting_changes_format})
    for (auto* json : {"{}", R"({"split": {"count": 1}})"}) {
      fixture x{format};
      auto whole = x.submit(command(json));
      auto id = x.aut.row(whole).has_job() ? job(whole, 0) : whole;
      auto end = x.failure_on(id, "n1");
      CAF_CHECK_EQUAL(x.change(whole, R"({"exec": {"argv": ["new"]}})"), "");
      end.set_reason(proto::LEASE_EXPIRED);
      x.aut.finish(end);
      x.aut.now_ms += 60'000;
      x.aut.wake(id);
      auto next = x.run(x.pick(id)).lease().items(0);
      auto outdated = format - kept_changes_format;
      CAF_CHECK(next.reusable_from() == outdated + 1
                && next.folders_from() == outdated);
    }
}

CAF_TEST(only a result that has missed a change has a warning) {
  for (const std::string option : {"weight", "priority"}) {
    auto id = submit(command());
    CAF_REQUIRE(lease(id));
    CAF_CHECK_EQUAL(change(id, "{\"" + option + "\": 2}"), "");
    finish(id, proto::SUCCEEDED);
    CAF_CHECK(has(task(id).warning(), "before its last change")
              == (option == "weight"));
  }
}

CAF_TEST(a delayed copy of a change does not undo a later change) {
  auto id = submit(command());
  for (const std::string weight : {"2", "3", "2"}) {
    proto::ChangeRequest x;
    x.set_id(to_string(machine::key(id)));
    x.set_key("key " + weight);
    *x.mutable_change() = unwrap(read_change("{\"weight\": " + weight + "}"));
    run(aut.read([&](const table_view& view) {
      return unwrap(
               plan_change(view, x, {limits.max_payload_bytes, aut.now_ms}))
        .command;
    }));
  }
  CAF_CHECK(spec_of(id).weight() == 3);
}

CAF_TEST(removing a time limit removes its warning) {
  auto id = submit(command(
    R"({"timeouts": {"attempt": "9s", "warnSignal": "USR1", "warnBefore": "1s"}})"));
  CAF_CHECK_EQUAL(change(id, R"({"timeouts": {"attempt": null}})"), "");
  CAF_CHECK(spec_of(id).timeouts().ByteSizeLong() == 0);
}

CAF_TEST(options that apply at once restart nothing) {
  auto id = submit(command());
  CAF_REQUIRE(lease(id));
  CAF_CHECK_EQUAL(change(id, R"({"priority": 2})", change_mode::now), "");
  CAF_CHECK(!aut.row(id).must_restart());
}

CAF_TEST(a restart can add restart files) {
  auto id = submit(command());
  CAF_REQUIRE(lease(id));
  CAF_CHECK_EQUAL(
    change(id, R"({"exec": {"files": {"resume": ["a"]}}})", change_mode::now),
    "");
  CAF_CHECK(aut.row(id).must_restart());
}

CAF_TEST(a new backoff ends the current one) {
  auto id = submit(command(R"({"retry": {"backoff": "50s"}})"));
  aut.finish(failure_on(id, "n1"));
  CAF_CHECK_EQUAL(change(id, R"({"priority": 2})"), "");
  CAF_CHECK(!aut.queued(id));
  CAF_CHECK_EQUAL(change(id, R"({"retry": {"backoff": "1s"}})"), "");
  CAF_CHECK(aut.queued(id));
}

CAF_TEST(a success with the old outputs has a warning) {
  auto id = submit(command());
  CAF_REQUIRE(lease(id));
  ++aut.now_ms;
  CAF_CHECK_EQUAL(change(id, R"({"exec": {"files": {"outputs": ["a"]}}})"), "");
  finish(id, proto::SUCCEEDED);
  CAF_CHECK(has(task(id).warning(), "--attempt=last"));
}

CAF_TEST(a change of a job has the placeholders of its flow) {
  auto x = flow_with("first");
  *add(x, "b", {"a"}).mutable_task() = command();
  x.mutable_jobs(1)->set_split("[\"i\"]");
  auto id = start(x);
  auto echo = [](const std::string& text) {
    return R"({"exec": {"argv": [")" + text + R"("]}})";
  };
  CAF_CHECK(has(change(job(id, 1), echo("{{typo}}")), "typo"));
  CAF_CHECK_EQUAL(change(job(id, 1), echo("{{a.result}} {{item}}")), "");
  CAF_CHECK_EQUAL(change(job(id, 0), echo("{{run}}")), "");
  CAF_CHECK(spec_of(job(id, 0)).exec().argv(0) == "1.1.1");
  work(job(id, 0), proto::SUCCEEDED, "{{item}}");
  auto piece = first_piece(job(id, 1));
  CAF_CHECK(spec_of(piece).exec().argv(0) == "{{item}} i");
  CAF_CHECK_EQUAL(change(piece, echo("{{item}} {{a.result}}")), "");
  CAF_CHECK(spec_of(piece).exec().argv(0) == "i {{item}}");
}

CAF_TEST(a task that has succeeded can only be kept longer) {
  auto id = submit(command());
  work(id, proto::SUCCEEDED);
  CAF_CHECK(has(change(id, R"({"priority": 2})"), "has succeeded"));
  CAF_CHECK_EQUAL(change(id, R"({"keep": "100s"})"), "");
  aut.now_ms += 99'000;
  CAF_CHECK_EQUAL(aut.forget({id}, 1'000).forgotten(), 0u);
  aut.now_ms += 1'000;
  CAF_CHECK_EQUAL(aut.forget({id}, 1'000).forgotten(), 1u);
}

CAF_TEST(pieces that have succeeded stay when their job is corrected) {
  auto id = submit(
    command(R"({"split": {"items": ["a", "b"]}, "retry": {"attempts": 1}})"));
  work(job(id, 0), proto::SUCCEEDED);
  work(job(id, 1), proto::FAILED);
  CAF_CHECK_EQUAL(change(job(id, 1), R"({"weight": 2})"), "");
  CAF_CHECK_EQUAL(change(id, R"({"exec": {"argv": ["echo", "{{item}}"]}})",
                         change_mode::retry),
                  "");
  CAF_CHECK(state(job(id, 0)) == proto::SUCCEEDED);
  CAF_CHECK(spec_of(job(id, 1)).exec().argv(1) == "b");
  CAF_CHECK(aut.queued(job(id, 1)) && needs(job(id, 1)).weight() == 2);
}

CAF_TEST(a failed job and its corrected piece get the priority of the run) {
  auto id = start(split_flow());
  auto piece = first_piece(job(id, 0));
  work(piece, proto::FAILED);
  CAF_CHECK_EQUAL(change(piece, R"({"weight": 2})"), "");
  CAF_CHECK_EQUAL(change(id, R"({"priority": 3})", change_mode::retry), "");
  CAF_CHECK(aut.queued(piece) && needs(piece).weight() == 2);
  CAF_CHECK_EQUAL(aut.row(piece).priority(), 3);
}

CAF_TEST(a piece stays corrected when its job returns to its own priority) {
  CAF_CHECK_EQUAL(weight_of_corrected_piece(), 2u);
}

CAF_TEST(a retry warns if it discards the change of a piece) {
  auto x = flow_with("first");
  auto& b = add(x, "b", {"a"});
  *b.mutable_task() = command(R"({"retry": {"attempts": 1}})");
  b.set_split("1");
  auto id = start(x);
  work(job(id, 0), proto::SUCCEEDED);
  auto piece = first_piece(job(id, 1));
  work(piece, proto::FAILED);
  auto rerun = [&](uint32_t place, proto::RetryHow how) {
    proto::RetryCommand y;
    *y.add_ids() = id;
    y.add_jobs(place);
    y.set_how(how);
    return warning_for(y);
  };
  auto latest = [&] { return warning_for(unwrap(plan_latest(id, {x}))); };
  CAF_CHECK(rerun(1, proto::ONLY_THESE).empty());
  CAF_CHECK_EQUAL(change(piece, R"({"weight": 2})"), "");
  CAF_CHECK(has(rerun(1, proto::ONLY_THESE), "/b loses the changes"));
  CAF_CHECK(has(rerun(0, proto::AND_BEHIND), "/b loses the changes"));
  CAF_CHECK(rerun(0, proto::ONLY_THESE).empty());
  CAF_CHECK(rerun(1, proto::LEAVE_OUT).empty());
  CAF_CHECK(latest().empty());
  b.mutable_task()->set_weight(3);
  CAF_CHECK(has(latest(), "/b loses the changes"));
}

CAF_TEST(a job that is about to start gets the new priority of its run) {
  CAF_CHECK_EQUAL(priority_of_starting_job(), 3);
}

CAF_TEST(a piece can be changed or cancelled before its turn) {
  auto id = submit(command(R"({"split": {"count": 3000}})"));
  CAF_REQUIRE(aut.row(id).job().begun() < 2'500);
  CAF_CHECK(task(job(id, 2'500)).state() == proto::WAITING);
  CAF_CHECK_EQUAL(change(job(id, 2'500), R"({"priority": 3})"), "");
  CAF_CHECK(aut.queued(job(id, 2'500)));
  proto::Command x;
  *x.mutable_cancel()->add_ids() = job(id, 2'501);
  aut.read([&](const table_view& view) {
    add_late_pieces(view, {machine::key(job(id, 2'501))}, x);
    return 0;
  });
  run(x);
  for (uint32_t i = 0; i < 3'000; ++i)
    if (i != 2'501)
      work(job(id, i), proto::SUCCEEDED);
  CAF_CHECK(state(job(id, 2'501)) == proto::CANCELLED);
  CAF_CHECK(has_ended(state(id)) && aut.row(id).job().succeeded() == 2'999);
}

CAF_TEST(a job with new code starts from scratch and says so) {
  auto id = fail_after_checkpoint();
  auto retry = unwrap(plan_latest(id, {flow_with("fixed")}));
  CAF_CHECK(has(warning_for(retry), "/a starts from scratch"));
  CAF_REQUIRE(apply_retry(retry));
  settle();
  work(job(id, 0), proto::SUCCEEDED);
  CAF_CHECK(checkpoint_of(job(id, 0)).is_old());
  CAF_CHECK(checkpoint_of(job(id, 0)).data() == "work");
}

CAF_TEST(a job with new code keeps its progress on request) {
  auto id = fail_after_checkpoint();
  auto retry = unwrap(plan_latest(id, {flow_with("fixed")}));
  retry.set_keeps_progress(true);
  CAF_CHECK_EQUAL(warning_for(retry), "");
  CAF_REQUIRE(apply_retry(retry));
  settle();
  CAF_CHECK(spec_of(job(id, 0)).exec().argv(0) == "fixed");
  CAF_CHECK(!checkpoint_of(job(id, 0)).is_old());
}

CAF_TEST(the last try is saved for another node) {
  auto id = submit(command(R"({"retry": {"attempts": 3}})"));
  aut.finish(failure_on(id, "n1"));
  CAF_CHECK(!aut.row(id).has_node_rule());
  aut.finish(failure_on(id, "n1"));
  CAF_CHECK(std::ranges::count(needs(id).labels(), "@node!=n1") == 1);
  CAF_CHECK(has(task(id).node_wait(), "failed only on n1"));
  auto rule = aut.row(id).node_rule();
  CAF_CHECK_EQUAL(rule.until_ms(), aut.now_ms + 900'000);
  CAF_CHECK(!should_lift_rule(rule, {true, true, 0}, aut.now_ms));
  CAF_CHECK(should_lift_rule(rule, {true, true, 0}, rule.until_ms()));
  CAF_CHECK(should_lift_rule(rule, {false, true, 0}, aut.now_ms));
  CAF_CHECK(should_lift_rule(rule, {true, true, aut.now_ms}, aut.now_ms));
}

CAF_TEST(the wait for another node leaves time for the last try) {
  auto id = submit(
    command(R"({"retry": {"attempts": 2}, "timeouts": {"total": "60s"}})"));
  aut.finish(failure_on(id, "n1"));
  CAF_CHECK_EQUAL(aut.row(id).node_rule().until_ms(), aut.now_ms + 30'000);
}

CAF_TEST(grown memory stays booked after a node rule is lifted) {
  CAF_CHECK_EQUAL(booked_mib_after_growth(), 32u);
}

CAF_TEST(changes in format 26 are replayed by its rules) {
  CAF_CHECK(fixture{dependencies_format}.weight_of_corrected_piece() < 2);
  CAF_CHECK(fixture{dependencies_format}.priority_of_starting_job() == 0);
  CAF_CHECK(fixture{dependencies_format}.booked_mib_after_growth() == 16);
}

CAF_TEST(a task that has failed on two nodes avoids neither) {
  auto id = submit(command(R"({"retry": {"attempts": 3}})"));
  aut.finish(failure_on(id, "n1"));
  aut.finish(failure_on(id, "n2"));
  CAF_CHECK(state(id) == proto::WAITING && !aut.row(id).has_node_rule());
}

CAF_TEST(ten failures on a full disk are no tries) {
  auto id = submit(command(R"({"retry": {"attempts": 1}})"));
  for (auto i = 0; i < 11; ++i) {
    auto end = failure_on(id, "n1");
    end.set_is_disk_full(true);
    aut.finish(end);
  }
  CAF_CHECK(state(id) == proto::FAILED);
}

CAF_TEST(other cpus change the work of an MPI job only) {
  for (auto is_mpi : {false, true}) {
    auto spec = command(R"({"exec": {"nodes": 2}})");
    spec.mutable_exec()->set_mpi(is_mpi);
    auto made
      = unwrap(plan(submit(spec), R"({"exec": {"resources": {"cpus": 2}}})"));
    CAF_CHECK(made.command.change().items(0).keeps_key() != is_mpi);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
