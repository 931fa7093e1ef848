// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/end_news.hpp"

#include "planning/runs/run_ends.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <set>

namespace coppice {

namespace {

/// Returns the trigger of a run, also if a user fired it; empty if it has none.
std::string trigger_of_run(const proto::RunEnd& x) {
  auto& key = x.key();
  if (!x.trigger().empty() || !key.starts_with('@'))
    return x.trigger();
  return key.substr(1, key.find('/', key.find('/') + 1) - 1);
}

std::string run_id_or_key(const proto::RunEnd& x) {
  return x.id().empty() ? x.key() : x.id();
}

/// @param name The name of the event, which may contain a "*".
proto::NoteCommand make_end_event(const proto::RunEnd& x, const std::string& of,
                                  const std::string& name) {
  auto is_failure = name.starts_with(failed_prefix);
  proto::NoteCommand out;
  out.set_name(name);
  out.set_text(of + " " + run_id_or_key(x)
               + " has ended: " + std::string{state_name(x.state())});
  out.set_data(data_of_end(x, of, is_failure ? failed_prefix : ended_prefix));
  out.set_key((is_failure ? name : of) + " " + run_id_or_key(x) + "/"
              + std::to_string(x.round()));
  return out;
}

/// Returns whether a run belongs to an alert: a trigger that waits for
/// failures.
bool belongs_to_alert(const table_view& view, const proto::RunEnd& x) {
  for (auto& name : {trigger_of_run(x), x.flow()})
    if (auto row = name.empty() ? std::nullopt : get_trigger(view, name);
        row && is_alert(trigger_in(*row).schedule()))
      return true;
  return false;
}

/// Returns the names of the events that a failed run causes, whether or not a
/// trigger waits for them.
std::set<std::string> failure_events_of(const proto::RunEnd& x) {
  std::set<std::string> out;
  // For a nested run, the outer run decides whether the failure matters.
  if (!has_failed(x.state()) || x.is_nested() || x.is_alert())
    return out;
  for (auto& of : {trigger_of_run(x), x.flow()})
    if (!of.empty())
      for (auto& name : failed_events(of))
        out.insert(name);
  return out;
}

/// Returns the events for the end of a task with `notify`.
std::vector<proto::NoteCommand> events_of_task(const proto::RunEnd& x) {
  std::vector<proto::NoteCommand> out;
  auto add = [&](std::string_view prefix, const std::string& name) {
    auto& event = out.emplace_back();
    event.set_name(name);
    event.set_text("task " + x.id()
                   + " has ended: " + std::string{state_name(x.state())});
    event.set_data(data_of_end(x, x.product(), prefix));
    event.set_key(name + ' ' + x.key());
  };
  add(task_ended_prefix, std::string{task_ended_prefix} + x.product());
  if (!has_failed(x.state()))
    return out;
  add(task_failed_prefix, std::string{task_failed_prefix} + x.product());
  add(task_failed_prefix, std::string{failed_prefix} + '*');
  return out;
}

/// Counts a firing that was skipped because an earlier run was still active. A
/// cancelled run, which is recorded nowhere else, resets the count.
void add_skipped_firing(const proto::RunEnd& x, proto::DefinitionCommand& out) {
  auto is_overlap = x.reason() == proto::OVERLAPPED;
  if (x.trigger().empty()
      || x.state() != (is_overlap ? proto::SKIPPED : proto::CANCELLED))
    return;
  auto& last = *out.add_last_runs();
  last.set_trigger(x.trigger());
  last.mutable_skipped()->set_last_ms(is_overlap ? x.scheduled_ms() : 0);
}

void add_last_runs(const proto::RunEnd& x, proto::DefinitionCommand& out) {
  // The overlapping run, or the outer run, is recorded instead.
  if (x.reason() == proto::OVERLAPPED || x.is_nested())
    return;
  proto::LastRun last;
  last.set_id(x.id());
  last.set_state(x.state());
  last.set_scheduled_ms(x.scheduled_ms());
  last.set_cause(x.cause().text());
  last.set_cause_id(x.cause().id());
  last.set_cause_path(x.cause().path());
  if (x.state() != proto::SKIPPED) {
    last.set_began_ms(x.began_ms());
    (*out.add_last_runs() = last).set_flow(x.flow());
  }
  // A cancellation says nothing about success, and must not hide a failure.
  if (auto trigger = trigger_of_run(x);
      !trigger.empty() && x.state() != proto::CANCELLED)
    (*out.add_last_runs() = last).set_trigger(trigger);
}

} // namespace

end_news
plan_end_news(const table_view& view, const proto::EndedRequest& x,
              const std::function<bool(const std::string&)>& is_awaited) {
  end_news out;
  for (auto& run : x.runs()) {
    if (!run.product().empty()) {
      std::ranges::copy_if(events_of_task(run), std::back_inserter(out.events),
                           [&](auto& y) { return is_awaited(y.name()); });
      continue;
    }
    add_skipped_firing(run, out.last_runs);
    add_last_runs(run, out.last_runs);
    if (run.state() == proto::SKIPPED)
      continue; // It never started.
    for (auto& of : std::set{run.flow(), run.trigger()})
      if (auto name = std::string{ended_prefix} + of; is_awaited(name))
        out.events.push_back(make_end_event(run, of, name));
    auto alarms = failure_events_of(run);
    std::erase_if(alarms, std::not_fn(is_awaited));
    if (alarms.empty() || belongs_to_alert(view, run))
      continue;
    auto trigger = trigger_of_run(run);
    for (auto& name : alarms)
      out.events.push_back(
        make_end_event(run, trigger.empty() ? run.flow() : trigger, name));
  }
  return out;
}

} // namespace coppice
