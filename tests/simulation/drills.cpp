// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/drills.hpp"

#include "runtime/task/task_state.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/progress_rules.hpp"
#include "tests/simulation/rules.hpp"
#include "tests/simulation/task_generator.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>
#include <utility>

namespace coppice::sim {

namespace {

/// A command with `saves_regularly` first saves at this step.
constexpr uint32_t first_saved_step = 15;

/// Submits the command of a drill, and watches it.
class drill {
public:
  drill(cluster& target, user_record& self, std::string name, bool is_gang)
    : all(target),
      user(self),
      name_(std::move(name)) {
    user.spec.set_kind("exec");
    user.spec.set_product("drill");
    user.spec.set_idempotency_key("drill");
    if (is_gang)
      exec().set_nodes(2 + below(all.worker_count() - 1));
    if (is_gang && percent(25))
      exec().set_mpi(true);
    if (percent(50))
      use_restart_files();
  }

  proto::ExecPayload& exec() {
    return *user.spec.mutable_exec();
  }

  bool is_gang() const {
    return user.spec.exec().nodes() > 0;
  }

  uint32_t ranks() const {
    return std::max(user.spec.exec().nodes(), 1u);
  }

  void use_restart_files() {
    exec().mutable_files()->clear_resume();
    exec().mutable_files()->add_resume("state");
    exec().set_stop_signal("INT");
    plan.traits |= program_plan::stops_politely;
    plan.traits &= ~uint32_t{program_plan::saves_when_asked};
  }

  void declare_outputs(proto::ExecPayload& out) const {
    out.mutable_files()->add_outputs("out");
    if (ranks() > 1)
      out.mutable_files()->add_outputs("shards");
  }

  std::string submit(const proto::TaskSpec& spec, const std::string& by = "") {
    record(user.number, "submits " + spec.ShortDebugString());
    proto::Request request;
    request.set_by(by);
    request.mutable_submit()->add_specs(spec.SerializeAsString());
    auto reply = all.insist(request);
    expect(!reply.has_error() && !reply.submit().items(0).has_error(), 1,
           reply.ShortDebugString());
    return reply.submit().items(0).id();
  }

  /// Submits the command, and waits until all its ranks run.
  /// @param rule The rule that fails if they do not.
  void start(int rule = 1) {
    if (ranks() > 1)
      plan.traits |= program_plan::writes_shards;
    if (exec().files().outputs().empty())
      declare_outputs(exec());
    plan.write_to(exec());
    if (user.limits.max == 0s)
      user.limits.add(never);
    user.id = submit(user.spec);
    await([this] { return processes().size() >= ranks(); }, 12s, rule,
          "the command does not start");
  }

  template <class F>
  void await(F is_done, duration time, int rule, const std::string& why) {
    for (auto end = now() + time; !is_done(); sleep_for(200ms))
      expect(now() < end, rule, why);
  }

  proto::Task task() {
    return all.tasks_of(user).front();
  }

  proto::Task await_end() {
    await([this] { return has_ended(task().state()); }, 45s, 1,
          "the task does not end");
    return task();
  }

  /// Waits for the success, and checks the tries and the progress.
  void finish(uint32_t max_tries = 1) {
    auto ended = await_end();
    expect(ended.state() == proto::SUCCEEDED, 24,
           "the task has failed needlessly");
    expect(ended.tries() <= max_tries, 24, "the task has used a try");
    record_attempts(user, {ended});
    check_planned_stops(all.book, user, ended);
  }

  /// Returns the processes of the command, in the order of their starts.
  std::vector<const execution*> processes() const {
    std::vector<const execution*> out;
    for (auto& x : user.executions)
      if (x.task == user.id)
        out.push_back(&x);
    return out;
  }

  /// Returns the worker of a rank in the first attempt.
  machine& worker_of(uint32_t rank) {
    auto xs = processes();
    auto& node = (*std::ranges::find(xs, rank, &execution::rank))->node;
    return *std::ranges::find(all.machines, node, &machine::name);
  }

  machine& pick_victim() {
    auto& out = worker_of(below(ranks()));
    record(whole_cluster, "the drill hits " + out.name());
    return out;
  }

  void expect(bool holds, int rule, const std::string& why) {
    if (holds)
      return;
    if (!user.id.empty())
      record_attempts(user, {task()});
    fail(rule, user.number, name_ + ": " + why);
  }

  void expect_resumed_from(uint32_t step) {
    expect(processes().back()->first_step >= step, 19,
           fmt::format("the task has not resumed from step {}", step));
  }

  cluster& all;
  user_record& user;
  program_plan plan{user.number, 40,
                    program_plan::saves_regularly
                      | program_plan::saves_when_asked
                      | program_plan::needs_peers};

private:
  std::string name_;
};

/// The command cannot restart elsewhere, so the leader must wait for its node.
void drill_silence(drill& x) {
  if (x.is_gang())
    x.exec().set_nodes(x.all.worker_count());
  else
    x.user.spec.set_node(x.all.any_worker().name());
  auto length
    = x.all.machines.front().config().lease.duration + between(1s, 3s);
  x.plan.steps = 70;
  x.start();
  auto host = x.pick_victim().host();
  for (auto& other : x.all.machines) {
    x.all.net.cut(host, other.host(), length);
    x.all.net.cut(other.host(), host, length);
  }
  x.finish();
  x.expect(x.processes().size() == x.ranks(), 25,
           "the command has started again");
}

void drill_leak(drill& x) {
  x.plan.traits |= program_plan::leaks;
  x.plan.steps = 50 + below(2);
  x.exec().mutable_resources()->set_ram_bytes(program_plan::leaky_ram);
  x.start();
  x.finish();
  x.expect(std::ranges::none_of(x.user.executions, &execution::has_own_failure),
           25, "the command has run out of memory");
}

/// The last try must wait for the spare worker, which may be busy.
void drill_broken_node(drill& x) {
  auto attempts = 2 + below(2);
  x.user.spec.mutable_retry()->set_attempts(attempts);
  *x.user.spec.mutable_retry()->mutable_backoff() = to_proto(100ms);
  if (x.is_gang())
    x.exec().set_nodes(x.all.worker_count() - 1);
  x.plan.steps = 20;
  x.start();
  for (auto* worker : x.all.workers) {
    if (std::ranges::count(x.user.executions, worker->name(), &execution::node)
          > 0
        || percent(30))
      continue;
    proto::TaskSpec spec;
    spec.set_kind("sleep");
    spec.set_product("drill");
    spec.set_idempotency_key(worker->name());
    spec.set_node(worker->name());
    spec.set_weight(slots_of_worker);
    *spec.mutable_sleep()->mutable_duration() = to_proto(3s);
    x.submit(spec);
  }
  x.all.book.broken_nodes.insert(x.pick_victim().name());
  x.finish(attempts);
}

void drill_full_cluster(drill& x) {
  proto::TaskSpec filler;
  filler.set_kind("exec");
  filler.set_product("drill");
  filler.set_priority(-1);
  filler.set_weight(slots_of_worker);
  filler.mutable_exec()->set_preemptible(true);
  program_plan{x.user.number, 600, program_plan::saves_when_asked}.write_to(
    *filler.mutable_exec());
  x.user.limits.add(never);
  for (auto* worker : x.all.workers) {
    filler.set_idempotency_key(worker->name());
    x.submit(filler);
  }
  x.await([&] { return x.user.executions.size() >= x.all.worker_count(); }, 12s,
          1, "the preemptible work does not start");
  x.user.spec.set_priority(5);
  x.user.spec.set_weight(1 + below(slots_of_worker));
  x.plan.steps = 5;
  x.start(26);
  x.finish();
  auto preempted = std::ranges::count_if(x.user.executions, [&](auto& y) {
    return y.task != x.user.id && y.ended_at != never;
  });
  x.expect(std::cmp_less_equal(preempted, x.ranks()), 26,
           "more work was preempted than necessary");
}

size_t tasks_of_colleague(const drill& x) {
  return size_t{4} * x.all.worker_count();
}

/// Starts the command while a colleague has many tasks in the same product.
void start_beside_colleague(drill& x) {
  proto::TaskSpec other;
  other.set_kind("exec");
  other.set_product("drill");
  other.set_weight(slots_of_worker);
  program_plan{x.user.number, 30, 0}.write_to(*other.mutable_exec());
  x.user.limits.add(never);
  for (size_t i = 0; i < tasks_of_colleague(x); ++i) {
    other.set_idempotency_key(std::to_string(i));
    x.submit(other, "colleague@laptop");
  }
  auto before = x.user.executions.size();
  x.start(29);
  x.expect(x.processes().front()->number <= before + tasks_of_colleague(x) / 2,
           29, "the tasks of a colleague have held up the command");
}

void drill_wrong_output(drill& x) {
  x.exec().mutable_files()->add_outputs("typo");
  x.plan.steps = 5;
  start_beside_colleague(x);
  x.expect(x.await_end().error().code() == "missing_output", 1,
           "the output is not reported as missing");
  // A gang takes over its folders only if the same nodes are free.
  x.await(
    [&] {
      return x.user.executions.size() == tasks_of_colleague(x) + x.ranks()
             && std::ranges::none_of(x.user.executions, [](auto& y) {
                  return y.ended_at > now() - 2s;
                });
    },
    60s, 29, "the tasks of the colleague do not end");
  proto::Request request;
  request.mutable_change()->set_id(x.user.id);
  request.mutable_change()->set_key("drill");
  request.mutable_change()->set_retry(true);
  auto& change = *request.mutable_change()->mutable_change();
  change.add_options("output");
  x.declare_outputs(*change.mutable_values()->mutable_exec());
  auto reply = x.all.insist(request);
  x.expect(!reply.has_error(), 25, reply.error().message());
  x.finish(2);
  x.expect(x.processes().size() == x.ranks(), 25, "the command has run again");
}

/// One node is slow, so its rank may see another one end before its own stop.
void drill_time_limit(drill& x) {
  auto limit = 1ms * to_ms(between(2'500ms, 2'900ms));
  x.user.limits.add(limit);
  *x.user.spec.mutable_timeouts()->mutable_attempt() = to_proto(limit);
  x.plan.steps = 35;
  x.start();
  sleep_for(x.processes().front()->started_at + limit - 100ms - now());
  x.pick_victim().node().frozen_until = now() + between(0ms, 700ms);
  x.finish();
}

/// The managers may be gone before the restart files are uploaded.
void drill_cluster_restart(drill& x) {
  x.use_restart_files();
  x.start();
  sleep_for(1'600ms);
  auto running = x.all.machines.size();
  for (auto& each : x.all.machines)
    spawn(this_process(), [&running, node = &each] {
      sleep_for(between(0ms, 300ms));
      node->shut_down();
      --running;
    });
  while (running > 0)
    sleep_for(200ms);
  for (auto& each : x.all.machines)
    each.start();
  x.finish();
  x.expect_resumed_from(first_saved_step);
}

/// In a gang, rank 0 has already succeeded.
void drill_late_shutdown(drill& x) {
  x.use_restart_files();
  x.exec().clear_mpi();
  x.plan.traits |= program_plan::others_linger;
  x.plan.steps = x.is_gang() ? first_saved_step : 60;
  x.start();
  sleep_for(2s);
  auto& victim = x.worker_of(x.ranks() - 1);
  victim.shut_down();
  victim.start();
  x.finish();
  x.expect_resumed_from(first_saved_step);
}

void drill_planned_stop(drill& x) {
  x.start();
  sleep_for(between(500ms, 2s));
  auto& victim = x.pick_victim();
  proto::Request request;
  if (percent(30)) {
    victim.shut_down();
    victim.start();
  } else if (percent(30)) {
    request.mutable_regenerate_task()->set_id(x.user.id);
    record(x.user.number, "gets " + x.all.insist(request).ShortDebugString());
  } else {
    request.mutable_drain()->set_node(victim.name());
    x.all.insist(request);
    sleep_for(2s);
    x.all.release(victim);
  }
  x.finish();
}

/// A loss after a new checkpoint uses no try.
void drill_power_cut(drill& x) {
  if (!x.exec().files().resume().empty())
    *x.exec().mutable_files()->mutable_resume_every() = to_proto(1s);
  // With slow disks, a copy of all ranks takes seconds.
  x.plan.steps = 80;
  x.start();
  x.await([&] { return x.task().has_checkpoint(); }, 7s, 19,
          "no checkpoint is stored");
  auto& victim = x.pick_victim();
  victim.power_off();
  sleep_for(between(0s, 1s));
  victim.start();
  x.finish();
  x.expect_resumed_from(first_saved_step);
}

struct drill_row {
  const char* name;
  void (*run)(drill&);
};

/// Their number is a prime, so each meets all other choices of the seed.
constexpr drill_row drills[] = {{"silent worker", drill_silence},
                                {"leak", drill_leak},
                                {"broken node", drill_broken_node},
                                {"full cluster", drill_full_cluster},
                                {"wrong output", drill_wrong_output},
                                {"time limit", drill_time_limit},
                                {"cluster restart", drill_cluster_restart},
                                {"late shutdown", drill_late_shutdown},
                                {"planned stop", drill_planned_stop},
                                {"planned stop", drill_planned_stop},
                                {"power cut", drill_power_cut}};

const drill_row& current_drill() {
  return drills[current_seed() % std::size(drills)];
}

std::string name_of_drill(const drill_row& x, bool is_gang) {
  return fmt::format("drill: {}, {}", x.name, is_gang ? "gang" : "task");
}

} // namespace

settings settings_for_drill() {
  auto* run = current_drill().run;
  if (run == drill_silence || run == drill_cluster_restart)
    return {{"lease.patience", "30s"}};
  return {};
}

void run_drill(cluster& target, user_record& user) {
  auto is_gang = current_seed() / std::size(drills) % 4 != 1;
  auto name = name_of_drill(current_drill(), is_gang);
  record(whole_cluster, name);
  cover(name);
  target.book.calm_since = now();
  drill x{target, user, name, is_gang};
  current_drill().run(x);
}

std::vector<std::string> drill_names() {
  std::vector<std::string> out;
  for (auto& x : drills)
    for (auto is_gang : {false, true})
      out.push_back(name_of_drill(x, is_gang));
  return out;
}

} // namespace coppice::sim
