// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/status_rules.hpp"

#include "runtime/os/wall_clock.hpp"
#include "runtime/status/survey.hpp"
#include "tests/simulation/trace.hpp"

#include <algorithm>

namespace coppice::sim {

namespace {

/// Crashes and failed regenerations are reported for longer than a seed lasts.
bool is_about_past(const proto::Concern& x) {
  return x.about() == "/v1/regenerations"
         || x.text().ends_with("times in the last 10 minutes");
}

survey survey_cluster(cluster& target) {
  survey out{wall_clock_ms(), false};
  for (auto open = out.questions(); !open.empty(); open = out.questions())
    for (auto& question : open)
      out.take(question, target.ask(question));
  return out;
}

} // namespace

void await_all_well(cluster& target, duration deadline) {
  for (;; sleep_for(200ms)) {
    auto status = survey_cluster(target).status();
    auto problem = std::ranges::find_if(status.concerns(), [](auto& x) {
      return is_problem(x) && !is_about_past(x);
    });
    if (problem == status.concerns().end())
      return;
    require(now() < deadline, 12, whole_cluster,
            "the check does not pass: " + problem->text());
  }
}

machine& lose_manager_when_well(cluster& target, duration deadline) {
  await_all_well(target, deadline);
  auto& victim = target.any_manager();
  record(whole_cluster, "the check passes, and " + victim.name() + " is lost");
  cover("case: manager lost after the check");
  victim.is_disturbed = true;
  victim.kill();
  std::filesystem::remove_all(victim.config().data.dir);
  sleep_for(3s); // A leader without a majority has stepped down by then.
  for (auto end = now() + 20s;; sleep_for(500ms)) {
    auto all = survey_cluster(target);
    auto& groups = all.look().group_managers;
    if (all.refusals().empty() && !groups.empty())
      return victim;
    require(now() < end, 11, whole_cluster,
            "a group has lost its quorum: " + all.status().incomplete());
  }
}

bool is_noted_as_continuing(cluster& target, const user_record& user) {
  auto status = survey_cluster(target).status();
  for (auto& task : target.tasks_of(user))
    for (auto& x : status.concerns())
      if (x.about() == "/v1/tasks/" + task.id()
          && x.text().find("continued from restart files") != std::string::npos)
        return true;
  return false;
}

} // namespace coppice::sim
