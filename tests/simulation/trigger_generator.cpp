// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/trigger_generator.hpp"

#include "runtime/calendar/time_zones.hpp"
#include "tests/simulation/os/clocks.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/task_generator.hpp"

#include <fmt/core.h>

#include <chrono>

namespace coppice::sim {

namespace {

constexpr auto today = "2020-01-01";

constexpr auto another_day = "2020-12-25";

std::string date_in(duration time) {
  return time_zone{}.format((first_date + now() + time) / 1s);
}

proto::Overlap draw_overlap() {
  return static_cast<proto::Overlap>(below(proto::Overlap_ARRAYSIZE));
}

} // namespace

trigger_generator::trigger_generator(uint32_t user)
  : user_(user),
    // The faults move and cap the product `a`.
    name_(fmt::format("{}/trigger-{}", percent(30) ? "a" : "c", user)),
    form_(static_cast<form>(below(3))),
    max_runs_(percent(50) ? 1 : below(3)) {
  holidays_.set_name(fmt::format("holidays-{}", user));
}

proto::DefinitionCommand trigger_generator::edit(trigger_state& x) {
  proto::DefinitionCommand out;
  auto put_calendar = [&](bool has_today) {
    holidays_.clear_dates();
    holidays_.add_dates(has_today ? today : another_day);
    *out.add_put_calendars() = holidays_;
  };
  auto edits_calendar = x.rules && x.rules->except_size() > 0 && percent(50);
  if (edits_calendar) {
    put_calendar(holidays_.dates(0) != today);
  } else if (!x.rules) {
    draw_times(x.rules.emplace());
    x.rules->set_overlap(draw_overlap());
    draw_setting(*x.rules);
    if (percent(25)) {
      x.rules->add_except(holidays_.name());
      put_calendar(percent(50));
    }
  } else if (percent(is_far_ ? 85 : 40)) {
    draw_times(*x.rules);
  } else if (percent(80)) {
    draw_setting(*x.rules);
  }
  x.times = schedule::make(*x.rules, [&](auto&) { return &holidays_; }).value();
  if (edits_calendar)
    return out;
  ++x.version;
  if (form_ != form::command)
    *out.add_put() = draw_flow(x.version);
  if (form_ == form::own_flow) {
    *out.mutable_put(0)->mutable_trigger() = *x.rules;
    return out;
  }
  auto& trigger = *out.add_put_triggers();
  trigger.set_name(name_);
  *trigger.mutable_schedule() = *x.rules;
  if (form_ == form::command)
    *trigger.mutable_task() = draw_command(x.version);
  else
    trigger.set_flow(name_);
  return out;
}

proto::DefinitionCommand trigger_generator::removal() const {
  proto::DefinitionCommand out;
  if (form_ != form::own_flow)
    out.add_remove_triggers(name_);
  else if (percent(50))
    out.add_remove(name_);
  else
    *out.add_put() = draw_flow(0);
  return out;
}

std::string trigger_generator::draw_event() const {
  return fmt::format("{}-{}", percent(85) ? "order" : "refund", user_);
}

void trigger_generator::draw_times(proto::Schedule& out) {
  out.clear_cron();
  out.clear_every();
  out.clear_at();
  out.clear_on();
  if (percent(70))
    out.add_on(draw_event());
  else
    out.clear_when();
  is_far_ = !is_far_ && percent(55);
  auto pick = !out.on().empty() && percent(15) ? 3 : below(3);
  if (pick == 0)
    out.add_cron(is_far_ ? "0 3 * * *"
                         : fmt::format("{}-59/4 * * * * *", below(4)));
  else if (pick == 1)
    *out.mutable_every()
      = to_proto(is_far_ ? duration{1h} : 1s * (2 + below(3)));
  else if (pick == 2)
    for (auto i = 0; i < 3; ++i)
      out.add_at(date_in(is_far_ ? duration{2h} : between(-2s, 8s)));
  // Without its calendar's day, the schedule must still have a due time.
  if (pick == 2)
    out.add_at(date_in(48h));
}

void trigger_generator::draw_setting(proto::Schedule& out) const {
  auto pick = below(100);
  if (pick < 25)
    out.set_overlap(draw_overlap());
  else if (pick < 40)
    out.set_missed(static_cast<proto::Missed>(below(proto::Missed_ARRAYSIZE)));
  else if (pick < 55)
    *out.mutable_within() = to_proto(1s * (4 + below(3)));
  else if (pick < 70)
    *out.mutable_jitter() = to_proto(1s * below(3));
  else if (pick < 85)
    out.set_zone(out.zone().empty() ? "Europe/Berlin" : "");
  else if (out.when().empty() && !out.on().empty())
    out.add_when("{{event.urgency}} > 0");
  else
    out.clear_when();
}

proto::TaskSpec trigger_generator::draw_command(uint32_t version) const {
  proto::TaskSpec out;
  out.set_kind("exec");
  auto traits = percent(10) ? uint32_t{program_plan::fails_first_attempt} : 0;
  program_plan{user_, 1 + below(15), traits, version}.write_to(
    *out.mutable_exec());
  return out;
}

proto::Flow trigger_generator::draw_flow(uint32_t version) const {
  proto::Flow out;
  out.set_name(name_);
  out.set_runs(max_runs_);
  for (auto n = percent(25) ? 2 : 1; out.jobs_size() < n;) {
    auto& job = *out.add_jobs();
    job.set_name(fmt::format("job{}", out.jobs_size()));
    *job.mutable_task() = draw_command(version);
    if (out.jobs_size() > 1)
      job.add_after("job1");
  }
  return out;
}

} // namespace coppice::sim
