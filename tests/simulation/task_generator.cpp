// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/task_generator.hpp"

#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/task_files.hpp"

#include <google/protobuf/util/time_util.h>

namespace coppice::sim {

namespace {

using google::protobuf::util::TimeUtil;

/// A command that options are added to.
struct draft {
  proto::ExecPayload& exec() {
    return *spec.mutable_exec();
  }

  proto::TaskFiles& files() {
    return *exec().mutable_files();
  }

  proto::Timeouts& timeouts() {
    return *spec.mutable_timeouts();
  }

  cluster& target;
  /// It is a job of a flow.
  bool is_job = false;
  program_plan plan;
  proto::TaskSpec spec{};
};

void add_time_limit(draft& x) {
  *x.timeouts().mutable_attempt() = to_proto(between(2s, 5s));
  if (percent(30))
    return;
  x.timeouts().set_warn_signal("USR1");
  *x.timeouts().mutable_warn_before() = to_proto(1s);
}

void add_timeout(draft& x) {
  if (percent(35)) {
    *x.timeouts().mutable_total() = to_proto(between(2s, 10s));
  } else if (percent(60)) {
    *x.timeouts().mutable_stall() = to_proto(3s);
    x.plan.traits
      |= percent(50) ? uint32_t{program_plan::reports_no_progress} : 0;
  } else {
    *x.timeouts().mutable_no_answer() = to_proto(between(1s, 6s));
  }
}

void add_stop(draft& x) {
  x.exec().set_stop_signal("INT");
  *x.timeouts().mutable_stop() = to_proto(between(200ms, 2s));
}

void add_restart_files(draft& x) {
  x.files().add_resume(below(2) == 0 ? "state" : ".");
  *x.files().mutable_resume_every() = to_proto(1s * below(3));
}

void add_input(draft& x) {
  (*x.files().add_inputs() = x.target.upload("version", "0"))
    .set_is_readonly(percent(30));
}

void add_output(draft& x) {
  x.files().add_outputs("out");
  x.files().add_excludes("*.tmp");
  x.plan.traits |= percent(40) ? uint32_t{program_plan::leaves_writer} : 0;
}

void add_placement(draft& x) {
  auto& node = x.target.any_worker().name();
  if (percent(50))
    x.spec.set_node(node);
  else if (percent(50))
    x.spec.add_labels("rack=" + node);
  else
    x.spec.add_exclude_nodes(node);
}

void add_size(draft& x) {
  if (percent(30))
    x.spec.set_weight(2);
  else if (percent(40))
    x.exec().mutable_resources()->set_cpus(1 + below(2));
  else if (percent(30))
    x.exec().mutable_resources()->set_gpus(1);
  else if (percent(60))
    x.exec().mutable_resources()->set_milli_gpus(250 * (1 + below(3)));
  else
    x.spec.add_pools("licences:2");
}

void add_memory(draft& x) {
  if (percent(30)) {
    x.plan.traits |= program_plan::leaks;
    x.exec().mutable_resources()->set_ram_bytes(program_plan::leaky_ram);
    return;
  }
  x.plan.traits |= percent(50) ? uint32_t{program_plan::needs_more_ram} : 0;
  if (percent(50)) {
    x.exec().mutable_resources()->set_ram_bytes(32 << 20);
    x.exec().mutable_resources()->set_ram_max_bytes(128 << 20);
    return;
  }
  x.exec().mutable_limits()->set_memory_bytes(64 << 20);
  x.exec().mutable_limits()->set_memory_max_bytes(256 << 20);
  x.exec().mutable_limits()->set_memory_growth(2);
}

void add_priority(draft& x) {
  x.exec().set_preemptible(percent(60));
  x.spec.set_priority(x.exec().preemptible() ? -1 : 5);
  // Preemption needs a full worker, and spares attempts for their first 5 s.
  if (percent(90) && !x.exec().has_resources()) {
    x.spec.set_weight(3);
    x.plan.steps = x.exec().preemptible() ? 120 : 5;
  }
}

void add_continuation(draft& x) {
  x.exec().add_continue_on(program_plan::continue_code);
  x.plan.traits |= program_plan::continues;
}

void add_retry_policy(draft& x) {
  auto& retry = *x.spec.mutable_retry();
  retry.set_attempts(1 + below(4));
  if (percent(30))
    retry.add_final_errors("exit_1");
  if (!x.exec().preemptible() && x.exec().continue_on().empty()
      && !x.exec().has_resources())
    retry.set_retry_on(static_cast<proto::RetryOn>(below(3)));
}

void add_surroundings(draft& x) {
  (*x.exec().mutable_env())["VERSION"] = "0";
  x.exec().set_stdin("text");
  x.exec().set_script("count \"$@\"");
  x.exec().set_ends_with_node(percent(30));
  if (!has_files(x.exec()))
    x.exec().set_folder(x.target.folder());
  if (x.is_job)
    return;
  (*x.exec().mutable_private_env())["KEY"] = "private";
  x.exec().set_separate_streams(true);
  x.spec.set_notify(true);
  *x.spec.mutable_keep() = to_proto(30 * 24h);
}

void add_start(draft& x) {
  if (x.is_job)
    return;
  if (percent(30))
    x.spec.set_paused(true);
  else if (percent(50))
    *x.spec.mutable_delay() = to_proto(between(1ms, 3s));
  else
    *x.spec.mutable_not_before()
      = TimeUtil::MillisecondsToTimestamp(wall_clock_ms() + below(3'000));
}

void add_split(draft& x) {
  if (x.is_job || x.spec.weight() > 2 || percent(50))
    return;
  auto& split = *x.spec.mutable_split();
  if (percent(50))
    split.set_count(2 + below(3));
  else
    for (auto* item : {"x", "y"})
      split.add_items(item);
  split.set_max_failed(percent(50) ? "1" : "");
  split.set_keep_going(percent(30));
  // Otherwise a failed piece rarely stops the others.
  x.plan.traits
    |= percent(20) ? uint32_t{program_plan::fails_first_attempt} : 0;
}

void add_gang(draft& x) {
  if (x.spec.has_split() || x.exec().preemptible()
      || x.exec().resources().ram_max_bytes() > 0)
    return;
  auto is_confined = x.spec.labels_size() + x.spec.exclude_nodes_size() > 0;
  x.spec.clear_node();
  x.exec().set_nodes(
    is_confined || percent(10) ? 1 : 2 + below(x.target.worker_count() - 1));
  x.plan.traits |= percent(60) ? uint32_t{program_plan::needs_peers} : 0;
  x.plan.traits |= percent(15) ? uint32_t{program_plan::others_linger} : 0;
  x.exec().set_ends_with_first_rank(percent(20));
  if (!x.exec().ends_with_first_rank() && percent(25))
    x.exec().set_mpi(true);
  if (x.exec().nodes() > 1 && !x.exec().ends_with_first_rank()
      && x.exec().folder().empty() && percent(70)) {
    x.plan.traits |= program_plan::writes_shards;
    if (!x.exec().files().outputs().empty())
      x.files().add_outputs("shards");
  }
  if (x.exec().folder().empty() && x.exec().files().inputs().empty()
      && percent(50))
    add_input(x);
}

/// A later entry can see what the earlier ones have added.
constexpr void (*option_groups[])(draft&)
  = {add_time_limit,   add_timeout,  add_stop,         add_restart_files,
     add_input,        add_output,   add_placement,    add_size,
     add_memory,       add_priority, add_continuation, add_retry_policy,
     add_surroundings, add_start,    add_split,        add_gang};

program_plan draw_plan(uint32_t user, bool is_job) {
  using enum program_plan::trait;
  program_plan out{user, 1 + below(is_job || percent(30) ? 20 : 80)};
  for (auto x :
       {saves_regularly, saves_when_asked, botches_first_save, stops_politely})
    out.traits |= percent(50) ? uint32_t{x} : 0;
  for (auto x : {ignores_stop, fails_first_attempt})
    out.traits |= percent(15) ? uint32_t{x} : 0;
  if (!is_job && percent(15))
    out.traits |= is_endless | saves_when_asked;
  return out;
}

} // namespace

task_generator::task_generator(cluster& target) : target_(target) {
  for (size_t i = 0; i < std::size(option_groups); ++i)
    chances_.push_back(percent(50) ? below(80) : 0);
  // Consecutive seeds stress each group in turn.
  chances_[current_seed() % chances_.size()] = 90;
}

proto::TaskSpec task_generator::draw_spec(uint32_t user) {
  proto::TaskSpec out;
  if (percent(80)) {
    out = draw_command(user, false);
  } else if (percent(50)) {
    out = draw_run(user);
  } else if (percent(50)) {
    out.set_kind("exclusive");
    out.set_text(std::to_string(user));
  } else {
    out.set_kind("sleep");
    *out.mutable_sleep()->mutable_duration() = to_proto(between(0s, 4s));
    out.mutable_sleep()->set_fail_attempts(below(2));
  }
  out.set_product(out.has_flow() || percent(50) ? "a" : "b");
  out.set_name(fmt::format("user-{}", user));
  out.set_idempotency_key(out.name());
  if (!out.has_flow() && percent(20))
    add_dependency(out);
  return out;
}

proto::TaskSpec task_generator::draw_command(uint32_t user, bool is_job) {
  draft x{target_, is_job, draw_plan(user, is_job)};
  x.spec.set_kind("exec");
  // A backoff asks for the retry of failures.
  if (percent(50))
    *x.spec.mutable_retry()->mutable_backoff() = to_proto(between(1ms, 1s));
  *x.spec.mutable_retry()->mutable_max_backoff() = to_proto(1s);
  for (size_t i = 0; i < chances_.size(); ++i)
    if (percent(chances_[i]))
      option_groups[i](x);
  // Checkpoints do not include a `--folder`, and ranks write shards instead.
  if (x.exec().folder().empty() && x.exec().nodes() == 0 && percent(25))
    x.plan.traits |= program_plan::appends_rows;
  x.plan.write_to(x.exec());
  return x.spec;
}

proto::TaskSpec task_generator::draw_run(uint32_t user) {
  proto::TaskSpec out;
  out.set_kind("flow");
  auto& flow = *out.mutable_flow()->mutable_flow();
  flow.set_name(fmt::format("a/flow-{}", user));
  for (uint32_t i = 0, n = 2 + below(3); i < n; ++i) {
    auto& job = *flow.add_jobs();
    job.set_name(fmt::format("job{}", i));
    *job.mutable_task() = draw_command(user, true);
    job.mutable_task()->mutable_timeouts()->clear_attempt();
    job.mutable_task()->mutable_timeouts()->clear_warn_signal();
    job.mutable_task()->mutable_timeouts()->clear_warn_before();
    // As in a flow that was applied.
    job.mutable_task()->mutable_retry()->set_once_by_default(true);
    if (percent(60))
      job.mutable_task()->mutable_retry()->set_attempts(1 + below(2));
    job.set_split(percent(25) && job.task().exec().nodes() == 0 ? "2" : "");
    if (i == 0)
      continue;
    job.add_after(fmt::format("job{}", below(i)));
    job.set_run_if(static_cast<proto::RunIf>(
      percent(60) ? 0 : below(proto::RunIf_ARRAYSIZE)));
  }
  return out;
}

void task_generator::add_dependency(proto::TaskSpec& out) {
  auto& other = target_.book.users.at(1 + below(target_.book.users.size()));
  if (other.id.empty())
    return;
  out.set_product(other.spec.product());
  *(percent(40)   ? out.add_after()
    : percent(50) ? out.add_after_any()
                  : out.add_after_failure()) = other.id;
}

google::protobuf::Duration to_proto(duration x) {
  return TimeUtil::MillisecondsToDuration(to_ms(x));
}

} // namespace coppice::sim
