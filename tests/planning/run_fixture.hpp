// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/run_planner.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/spec/submit_item.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// Runs flows on a state machine. It plays the leader of a shard and its nodes.
struct run_fixture {
  explicit run_fixture(uint32_t format = tables_format) : aut(format) {
    aut.enrol("n1", 1);
  }

  /// Returns whether commands must be those that older logs have.
  bool replays_old_retries() const {
    return aut.format() <= lasting_changes_format;
  }

  static proto::FlowJob& add(proto::Flow& to, const std::string& name,
                             const std::vector<std::string>& after = {}) {
    auto& x = *to.add_jobs();
    x.set_name(name);
    for (auto& y : after)
      x.add_after(y);
    x.mutable_task()->set_kind("noop");
    x.mutable_task()->mutable_retry()->set_attempts(1);
    return x;
  }

  static proto::Flow flow() {
    proto::Flow x;
    x.set_name("p/f");
    return x;
  }

  /// Submits a run and returns its id.
  proto::TaskRef start(const proto::Flow& x,
                       const std::vector<proto::Flow>& others = {}) {
    auto find = [&](const std::string& name) -> const proto::Flow* {
      for (auto& y : others)
        if (y.name() == name)
          return &y;
      return nullptr;
    };
    return submit(unwrap(start_flow(x, {}, {1'700'000'000}, find)));
  }

  /// Submits a run as a trigger does.
  proto::TaskRef fire(const proto::Flow& x, proto::Overlap overlap,
                      int64_t within_s = 0) {
    return submit(fired(x, overlap, within_s));
  }

  static proto::TaskSpec fired(const proto::Flow& x, proto::Overlap overlap,
                               int64_t within_s = 0) {
    auto spec = unwrap(start_flow(x, {}, {1'700'000'000}, nullptr));
    spec.mutable_flow()->set_trigger("p/t");
    spec.mutable_flow()->set_overlap(overlap);
    spec.mutable_flow()->mutable_within()->set_seconds(within_s);
    return spec;
  }

  proto::TaskRef submit(const proto::TaskSpec& spec) {
    proto::Command command;
    *command.mutable_submit()->add_items() = item_of(spec, binding);
    command.mutable_submit()->set_keeps_dependencies(!replays_old_retries());
    auto id = run(command).submit().items(0).id();
    settle();
    return id;
  }

  static proto::SubmitCommand::Item item_of(const proto::TaskSpec& spec,
                                            uint32_t binding = 1) {
    proto::SubmitCommand::Item x;
    x.set_product("p");
    x.set_product_number(1);
    x.set_binding(binding);
    x.set_newest_binding(binding);
    x.set_spec(spec.SerializeAsString());
    describe_spec(spec, x);
    return x;
  }

  /// Applies a command, and tells the planner about the changed runs.
  proto::Outcome run(proto::Command x) {
    if (x.has_retry())
      x.mutable_retry()->set_takes_back_idle(!replays_old_retries());
    auto outcome = aut.run(std::move(x));
    for (auto& y : outcome.runs())
      planner.changed(y);
    return outcome;
  }

  /// Takes the planner's next decisions, and checks them against the limits.
  run_plan next_plan() {
    auto plan
      = aut.read([&](const table_view& view) { return planner.next(view); });
    prepare(plan);
    batch_size turns;
    for (auto& x : plan.turns)
      demand(turns.try_add(x.spec.size() + x.turn.ByteSizeLong(), limits.batch),
             "the turns fit into a batch");
    batch_size ends;
    for (auto& x : plan.ends.items())
      demand(ends.try_add(x.ByteSizeLong(), limits.batch),
             "the ends fit into a batch");
    return plan;
  }

  void answer(const run_plan& plan, const proto::Reply& reply) {
    for (auto& [id, part] :
         planner.turns_answered(plan.turns, plan.turns_size, reply))
      planner.changed(id, part);
    planner.ends_answered(plan.ends_size);
  }

  /// Refuses a plan as a whole.
  void reject(const run_plan& plan) {
    proto::Reply reply;
    reply.mutable_error()->set_code(
      static_cast<uint32_t>(ec::invalid_argument));
    answer(plan, reply);
    for (auto& x : plan.ends.items())
      planner.changed(machine::key(x.id()), 0);
  }

  /// Takes the planner's next decisions and applies them.
  /// @returns whether there were any.
  bool decide() {
    return carry_out(next_plan());
  }

  bool carry_out(const run_plan& plan) {
    on_plan(plan);
    proto::Command turns;
    for (auto& x : plan.turns) {
      proto::TaskSpec spec;
      demand(spec.ParseFromString(x.spec), "a spec can be read");
      auto& item = *turns.mutable_submit()->add_items();
      item = item_of(spec, binding);
      item.set_spec(x.spec);
      *item.mutable_turn() = x.turn;
    }
    proto::Reply reply;
    if (!plan.turns.empty()) {
      auto said = run(turns);
      for (auto& x : said.submit().items())
        *reply.mutable_submit()->add_items()->mutable_error() = x.error();
    }
    answer(plan, reply);
    if (plan.ends.items_size() > 0) {
      proto::Command ends;
      *ends.mutable_finish() = plan.ends;
      run(ends);
    }
    if (plan.queued.items_size() > 0) {
      proto::Command waits;
      *waits.mutable_queue() = plan.queued;
      run(waits);
    }
    cancel_all(plan.replaced, proto::OVERLAPPED);
    cancel_all(plan.late, proto::TOO_LATE);
    return plan.more || !plan.turns.empty() || plan.ends.items_size() > 0
           || plan.queued.items_size() > 0 || !plan.replaced.empty()
           || !plan.late.empty();
  }

  void cancel_all(const std::vector<task_id>& ids, proto::Reason why) {
    proto::Command x;
    x.mutable_cancel()->set_reason(why);
    for (auto& id : ids)
      *x.mutable_cancel()->add_ids() = machine::ref(id);
    if (!ids.empty())
      run(x);
  }

  /// Checks the clocks, and cancels what has timed out.
  /// @returns how many tasks that are.
  size_t tick() {
    auto ids = aut.read([&](const table_view& view) {
      return planner.overdue(
        view, {aut.now_ms, aut.date_ms == 0 ? aut.now_ms : aut.date_ms});
    });
    cancel_all(ids, proto::TOTAL_TIMEOUT);
    return ids.size();
  }

  /// Lets time pass, and does what follows from that.
  void pass(int64_t ms) {
    aut.now_ms += ms;
    tick();
    settle();
  }

  /// Returns the command that retries a run with other definitions.
  result<proto::RetryCommand>
  plan_latest(const proto::TaskRef& id, const std::vector<proto::Flow>& flows,
              proto::RetryLatestRequest request = {}) const {
    request.set_id(to_string(machine::key(id)));
    for (auto& x : flows)
      *request.add_definitions()->mutable_flow() = x;
    std::optional<result<proto::RetryCommand>> out;
    aut.read([&](const table_view& view) {
      out = plan_retry(view, request, limits.max_payload_bytes);
      return 0;
    });
    return std::move(*out);
  }

  /// Applies a retry, and returns whether it was accepted.
  bool apply_retry(const proto::RetryCommand& x) {
    proto::Command command;
    *command.mutable_retry() = x;
    return !run(command).retry().items(0).has_error();
  }

  proto::TaskSpec spec_of(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return spec_reader{}
        .read(view, machine::key(id))
        .value_or(proto::TaskSpec{});
    });
  }

  bool is_queued(const proto::TaskRef& id) const {
    return aut.row(id).job().queued_ms() != 0;
  }

  void settle() {
    for (auto i = 0; i < 1'000 && decide(); ++i)
      ;
  }

  static proto::TaskRef job(proto::TaskRef run, uint32_t place) {
    run.set_sequence(run.sequence() + 1 + place);
    return run;
  }

  proto::TaskState state(const proto::TaskRef& id) const {
    return aut.row(id).state();
  }

  /// Leases the next attempt of a waiting task.
  bool lease(const proto::TaskRef& id) {
    proto::Command x;
    auto& item = *x.mutable_lease()->add_items();
    *item.mutable_id() = id;
    item.set_attempt(last_number(aut.row(id)) + 1);
    item.set_node("n1");
    item.set_incarnation(aut.node("n1").incarnation());
    return run(x).lease().items(0).granted();
  }

  void finish(const proto::TaskRef& id, proto::TaskState outcome,
              const std::string& result = "") {
    proto::Command x;
    auto& item = *x.mutable_finish()->add_items();
    item = machine::ending(id, aut.row(id).attempt(), outcome);
    item.set_result(result);
    run(x);
  }

  /// Leases a task and ends it.
  void work(const proto::TaskRef& id, proto::TaskState outcome,
            const std::string& result = "") {
    demand(lease(id), "the task waits");
    finish(id, outcome, result);
    settle();
  }

  void retry(const proto::TaskRef& run_id, const std::vector<uint32_t>& jobs,
             proto::RetryHow how) {
    proto::Command x;
    *x.mutable_retry()->add_ids() = run_id;
    x.mutable_retry()->mutable_jobs()->Add(jobs.begin(), jobs.end());
    x.mutable_retry()->set_how(how);
    auto said = run(x).retry().items(0);
    demand(!said.has_error(), said.error().message());
    settle();
  }

  void cancel(const proto::TaskRef& id, bool now = false) {
    proto::Command x;
    *x.mutable_cancel()->add_ids() = id;
    x.mutable_cancel()->set_now(now);
    run(x);
    settle();
  }

  void hold(const proto::TaskRef& id, bool resume) {
    proto::Command x;
    *x.mutable_hold()->add_ids() = id;
    x.mutable_hold()->set_resume(resume);
    run(x);
    settle();
  }

  /// Replaces the leader with a new one, which knows only the tables.
  void change_leader() {
    planner = run_planner{limits};
    aut.read([&](const table_view& view) {
      planner.begin(view);
      return 0;
    });
  }

  machine aut;

  /// The binding by which the product came to this shard.
  uint32_t binding = 1;

  /// Completes each plan.
  std::function<void(run_plan&)> prepare = [](auto&) {};

  /// Sees each plan before it is carried out.
  std::function<void(const run_plan&)> on_plan = [](auto&) {};

  /// A change takes effect with the next leader.
  run_limits limits;

  run_planner planner{limits};
};

} // namespace coppice::test
