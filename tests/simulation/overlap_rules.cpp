// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/overlap_rules.hpp"

#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "tests/simulation/rules.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace coppice::sim {

namespace {

struct ended_run {
  proto::Overlap overlap() const {
    return task.spec().flow().overlap();
  }

  proto::Task task;

  /// The run was active at least while the processes ran whose results it has.
  /// Other processes may have outlived it on a node that was given up.
  duration started_at = never;
  duration ended_at{0};
};

ended_run await_run_end(cluster& target, const user_record& user,
                        const std::string& id, duration deadline) {
  auto tasks = target.tasks_of({user.number, id});
  while (!has_ended(tasks.front().state()) && now() < deadline) {
    sleep_for(500ms);
    tasks = target.tasks_of({user.number, id});
  }
  record_attempts(user, tasks);
  ended_run out{tasks.front()};
  require(has_ended(out.task.state()), 15, user.number, id + " does not end");
  for (auto& job : tasks)
    if (job.kind() == "exec" && job.state() == proto::SUCCEEDED) {
      auto& x = user.executions.at(std::stoul(job.result()));
      out.started_at = std::min(out.started_at, x.started_at);
      out.ended_at = std::max(out.ended_at, x.ended_at);
    }
  return out;
}

/// Checks the runs that were active when *x* started.
void check_limits(const user_record& user, const ended_run& x,
                  const std::vector<ended_run>& all) {
  uint32_t active = 0;
  for (auto& y : all) {
    if (y.started_at > x.started_at || y.ended_at <= x.started_at)
      continue;
    ++active;
    require(&x == &y || x.overlap() == proto::OVERLAP_ALLOW
              || y.overlap() == proto::OVERLAP_ALLOW,
            15, user.number, x.task.id() + " overlaps " + y.task.id());
  }
  auto limit = x.task.spec().flow().flow().runs();
  require(limit == 0 || active <= limit, 15, user.number,
          x.task.id() + " exceeds the limit on runs");
}

/// Checks that a run was skipped or cancelled only because of a setting.
void check_outcome(const user_record& user, const ended_run& x,
                   const std::vector<ended_run>& all) {
  auto& clocks = user.trigger->clocks;
  auto error_ms = to_ms(clocks.max - clocks.min) + 1'000;
  auto meets = [&](const ended_run& y) {
    return &x != &y && y.task.submitted_ms() <= x.task.changed_ms() + error_ms
           && x.task.submitted_ms() <= y.task.changed_ms() + error_ms;
  };
  auto replaces = [&](const ended_run& y) {
    return y.overlap() == proto::OVERLAP_REPLACE && meets(y);
  };
  auto is_justified = true;
  if (x.task.state() == proto::SKIPPED) {
    is_justified = x.task.spec().flow().has_within()
                   || (x.overlap() == proto::OVERLAP_SKIP
                       && std::ranges::any_of(all, meets));
    cover("case: skipped run");
  } else if (x.task.state() == proto::CANCELLED) {
    is_justified = std::ranges::any_of(all, replaces);
    cover("case: replaced run");
  }
  require(is_justified, 15, user.number,
          "no setting excludes " + x.task.id() + ", but it has not run");
  auto binding_of = [](const ended_run& y) {
    return parse_task_id(y.task.id()).value().binding;
  };
  for (auto& y : all)
    if (x.overlap() != proto::OVERLAP_ALLOW && meets(y)
        && binding_of(x) != binding_of(y))
      cover("case: overlap across shards");
}

} // namespace

void check_overlaps(cluster& target, const user_record& user,
                    duration deadline) {
  std::vector<ended_run> all;
  for (auto& id : user.runs)
    all.push_back(await_run_end(target, user, id, deadline));
  for (auto& x : all) {
    check_limits(user, x, all);
    check_outcome(user, x, all);
  }
}

} // namespace coppice::sim
