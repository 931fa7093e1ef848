// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/trigger_rules.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/flow/flow_start.hpp"
#include "tests/simulation/os/clocks.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>
#include <chrono>
#include <string>

namespace coppice::sim {

namespace {

/// Longer than all faults, but too short for `missed` to exclude a due time.
constexpr auto max_run_delay = 50s;

std::string name_firing(std::chrono::seconds due) {
  return fmt::format("the due time {}", due.count());
}

std::string name_firing(size_t event) {
  return fmt::format("the event {}", event);
}

void check_new_run(user_record& user, const proto::Task& task) {
  auto& history = *user.trigger;
  auto& run = task.spec().flow();
  std::string firing;
  expected_run expected;
  if (run.event().empty()) {
    auto due = std::chrono::seconds{run.scheduled().seconds()} - first_date;
    firing = name_firing(due);
    expected = history.expect(due);
    cover("case: run for a due time");
  } else {
    auto index
      = std::stoul(event_placeholder(run.event(), "event.index").value());
    auto& event = history.events.at(index);
    firing = name_firing(index);
    expected = history.expect(event);
    if (history.states[event.state].is_paused)
      cover("case: run for an event from a pause");
  }
  record(user.number, firing + " has started " + task.id());
  require(expected.min_version.has_value(), 14, user.number,
          firing + " has started a run, although it is excluded");
  require(user.firings.insert(firing).second, 14, user.number,
          firing + " has started two runs");
  user.runs.insert(task.id());
  require(program_plan::of(run.flow().jobs(0).task().exec().argv()).version
            >= expected.min_version,
          14, user.number, firing + " has started an outdated version");
}

/// Returns a due time or event that must still start a run; empty if none.
std::string find_missing_run(cluster& target, const user_record& user,
                             duration end) {
  auto may_be_late = std::ranges::any_of(target.machines, [](auto& x) {
    return x.config().node.roles.manager && x.is_disturbed;
  });
  auto is_missing = [&](const expected_run& x, const std::string& firing) {
    return x.is_required && !(x.may_expire && may_be_late)
           && !user.firings.contains(firing);
  };
  auto& history = *user.trigger;
  for (auto due = 0s; due <= end + history.clocks.max; ++due)
    if (is_missing(history.expect(due), name_firing(due)))
      return name_firing(due);
  for (size_t i = 0; i < history.events.size(); ++i)
    if (is_missing(history.expect(history.events[i]), name_firing(i)))
      return name_firing(i);
  return {};
}

} // namespace

void check_runs(cluster& target, user_record& user) {
  auto& name = user.trigger->name;
  proto::Request request;
  request.mutable_list()->set_product(product_of_flow(name));
  request.mutable_list()->set_flow(name);
  request.mutable_list()->set_limit(1'000);
  auto listed = target.insist(request);
  require(listed.has_list(), 14, user.number, listed.error().message());
  request.mutable_get()->set_full(true);
  for (auto& x : listed.list().tasks())
    if (!user.runs.contains(x.id()))
      request.mutable_get()->add_ids(x.id());
  if (request.get().ids().empty())
    return;
  auto found = target.insist(request);
  for (auto& x : found.get().items())
    check_new_run(user, x.task());
}

void await_runs(cluster& target, user_record& user, duration end) {
  while (!find_missing_run(target, user, end).empty()) {
    sleep_for(500ms);
    auto is_overdue = now() > end + max_run_delay;
    check_runs(target, user);
    auto missing = find_missing_run(target, user, end);
    require(missing.empty() || !is_overdue, 14, user.number,
            missing + " has not started a run");
  }
}

} // namespace coppice::sim
