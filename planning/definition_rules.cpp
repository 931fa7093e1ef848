// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/definition_rules.hpp"

#include "planning/calendar_scope.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "runtime/trigger/schedule.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/service_tables.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Maximum number of flows collected by following references between them.
constexpr size_t max_flows = 1'000;

/// Maximum number of names searched for a suggestion.
constexpr size_t max_names = 10'000;

bool contains(const google::protobuf::RepeatedPtrField<std::string>& xs,
              const std::string& x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

/// Checks one change.
class change_check {
public:
  change_check(const table_view& view, const proto::DefinitionCommand& x,
               size_t max_payload)
    : view_(view),
      change_(x),
      max_payload_(max_payload),
      flows_(view) {
    for (auto& trigger : x.put_triggers())
      triggers_.emplace(trigger.name(), &trigger);
    for (auto& circle : circles_after(view, x).find())
      in_circles_.merge(circle);
  }

  result<> run() {
    for (auto& x : change_.put_calendars())
      take(check_calendar(x), "");
    for (auto& x : change_.put())
      flows_.replace(x);
    for (auto& x : change_.put())
      flows_.add_below(x);
    for (auto& x : change_.put())
      check(x);
    for (auto& x : change_.put_triggers())
      check(x);
    for (auto& name : change_.remove_triggers())
      if (!get_definition(view_, definition_kind::trigger, name))
        check_owner(name);
    for (auto* names :
         {&change_.pause(), &change_.resume(), &change_.discard()})
      for (auto& name : *names)
        if (!get_trigger(view_, name))
          take(no_such_definition(view_, name, true), "");
    if (change_.remove_size() + change_.remove_calendars_size() > 0)
      check_removals();
    return okay_;
  }

private:
  void take(const result<>& x, const std::string& where) {
    if (okay_ && !x)
      okay_ = error{x.error().code, where + x.error().message};
  }

  void refuse(ec code, const std::string& what) {
    take(error{code, what}, "");
  }

  void check_run_size(const std::string& name, size_t bytes) {
    if (bytes > max_payload_)
      refuse(
        ec::invalid_argument,
        name + ": a run of it would have more than " + std::to_string(bytes)
          + " bytes; at most " + std::to_string(max_payload_)
          + " are allowed (task.max_payload in the config of the managers)");
  }

  /// A run has a copy of its flow, and of all that are nested in it.
  void check_run_size(const proto::Flow& x) {
    auto all = nested_flows(x, finder());
    if (!all)
      return take(all.error(), "");
    all.value().push_back(&x);
    size_t bytes = 0;
    for (auto* y : all.value())
      bytes += y->ByteSizeLong() - y->trigger().ByteSizeLong();
    check_run_size(x.name(), bytes);
  }

  void check(const proto::Flow& x) {
    auto where = x.name() + ": ";
    auto plan = plan_flow(x);
    take(plan ? ok() : result<>{plan.error()}, where);
    check_run_size(x);
    if (okay_)
      take(check_new_definition(x, finder()), where);
    if (!x.has_trigger() || !okay_)
      return;
    if (get_definition(view_, definition_kind::trigger, x.name())
        && !contains(change_.remove_triggers(), x.name()))
      refuse(ec::conflict,
             "there is already a trigger " + in_quotes(x.name())
               + " that does not belong to the flow; remove it first");
    proto::Trigger own;
    own.set_name(x.name());
    own.set_flow(x.name());
    *own.mutable_schedule() = x.trigger();
    take(check_schedule(own), where + "trigger.");
    take(check_names(own), where + "trigger.");
    take(check_trigger(own, finder()), where + "trigger.");
  }

  void check(const proto::Trigger& x) {
    auto where = x.name() + ": ";
    auto flow = get_definition(view_, definition_kind::flow, x.name());
    auto* changed = flows_.find(x.name());
    if ((changed ? changed->has_trigger() : flow && flow->flow().has_trigger())
        && !contains(change_.remove(), x.name()))
      refuse(ec::conflict,
             "the flow " + in_quotes(x.name())
               + " has its own trigger; change it in the flow's definition");
    if (!x.flow().empty())
      flows_.add(x.flow());
    take(check_schedule(x), where);
    take(check_names(x), where);
    take(check_trigger(x, finder()), where);
    take(check_new_definition(x), where);
    check_run_size(x.name(), x.task().ByteSizeLong());
  }

  bool is_removed(const proto::Calendar& x) const {
    return contains(change_.remove_calendars(), full_name(x));
  }

  result<> check_schedule(const proto::Trigger& x) const {
    std::map<std::string, std::optional<proto::Calendar>> known;
    auto find = [&](const std::string& name) -> const proto::Calendar* {
      for (auto& own : change_.put_calendars())
        if (own.name() == name
            && (own.product().empty()
                || own.product() == product_of_flow(x.name())))
          return &own;
      auto& stored = known[name] = find_calendar(view_, x, name);
      return stored && !is_removed(*stored) ? &*stored : nullptr;
    };
    auto times = COPPICE_TRY(schedule::make(x.schedule(), find));
    return times.check_use();
  }

  /// Returns a trigger as it will be after the change.
  std::optional<proto::Trigger> next_trigger(const std::string& name) const {
    if (auto x = triggers_.find(name); x != triggers_.end())
      return *x->second;
    proto::DefinitionRow row;
    if (auto* flow = flows_.find(name); flow && flow->has_trigger())
      *row.mutable_flow() = *flow;
    else if (auto known = get_trigger(view_, name))
      row = std::move(*known);
    else
      return std::nullopt;
    return trigger_in(row);
  }

  /// Returns whether the end of a trigger's run always starts the trigger
  /// again, whatever the outcome.
  bool starts_itself(const proto::Trigger& x) const {
    std::set<std::string> seen;
    std::deque<proto::Trigger> open{x};
    while (!open.empty() && seen.size() < max_flows) {
      auto next = std::move(open.front());
      open.pop_front();
      for (auto& event : next.schedule().on()) {
        if (!event.starts_with(ended_prefix) || next.schedule().when_size() > 0)
          continue;
        auto name = event.substr(ended_prefix.size());
        if (name == x.name() || name == x.flow())
          return true;
        if (auto before = next_trigger(name);
            before && seen.insert(name).second)
          open.push_back(std::move(*before));
      }
    }
    return false;
  }

  /// Checks that the flows, triggers and services that a trigger names exist.
  result<> check_names(const proto::Trigger& x) const {
    auto is_new = [&](const std::string& name) {
      return flows_.find(name) || triggers_.contains(name);
    };
    for (auto& event : x.schedule().on()) {
      auto is_failure = event.starts_with(failed_prefix);
      if (is_failure ? event.ends_with('*') : !event.starts_with(ended_prefix))
        continue;
      auto name = event.substr(event.find(':') + 1);
      if (!is_new(name) && !get_definition(view_, definition_kind::flow, name)
          && !get_trigger(view_, name))
        return error{ec::invalid_argument,
                     "on: " + no_such_definition(view_, name, true).message};
    }
    if (okay_ && in_circles_.contains(x.name()) && starts_itself(x))
      return error{ec::invalid_argument,
                   "on: the trigger would start itself in an endless loop; use "
                   "'when' to prevent that"};
    auto service = service_of(x);
    if (service.empty() || get_service(view_, service))
      return ok();
    std::vector<std::string> names;
    for (auto& row : get_services(view_))
      names.push_back(row.spec().name());
    auto meant = nearest(service, names);
    return error{ec::invalid_argument,
                 "where: there is no service " + in_quotes(service)
                   + (meant.empty()
                        ? "; apply it first"
                        : "; did you mean " + in_quotes(meant) + "?")};
  }

  /// Explains why a trigger without a row of its own cannot be removed.
  void check_owner(const std::string& name) {
    if (get_trigger(view_, name))
      refuse(ec::conflict, "the trigger " + in_quotes(name)
                             + " belongs to the flow: remove [trigger] from "
                               "the flow's file, or pause it");
    else
      take(no_such_definition(view_, name, true), "");
  }

  void check_flow_stays(const proto::Trigger& x) {
    if (contains(change_.remove(), x.flow()))
      refuse(ec::conflict, "the trigger " + in_quotes(x.name())
                             + " starts the flow " + in_quotes(x.flow()));
  }

  /// Refuses to remove anything that a trigger needs after the change.
  void check_removals() {
    for (const auto& x : change_.put_triggers())
      check_flow_stays(x);
    std::set<std::string> new_flows;
    for (const auto& x : change_.put())
      new_flows.insert(x.name());
    auto check = [&](const proto::DefinitionRow& row) {
      if (!row.has_trigger() && !row.flow().has_trigger())
        return true;
      auto x = trigger_in(row);
      auto goes = contains(row.has_trigger() ? change_.remove_triggers()
                                             : change_.remove(),
                           x.name());
      if (goes
          || (row.has_trigger() ? triggers_.contains(x.name())
                                : new_flows.contains(x.name())))
        return true;
      check_flow_stays(x);
      for (auto& name : x.schedule().except())
        if (auto used = find_calendar(view_, x, name);
            used && is_removed(*used))
          refuse(ec::conflict, "the trigger " + in_quotes(x.name())
                                 + " needs the calendar " + in_quotes(name));
      return okay_.has_value();
    };
    for_each_definition(view_, definition_kind::trigger, "", check);
    if (change_.remove_calendars_size() > 0)
      for_each_definition(view_, definition_kind::flow, "", check);
  }

  flow_finder finder() const {
    return [this](const std::string& name) { return flows_.find(name); };
  }

  const table_view& view_;

  const proto::DefinitionCommand& change_;
  size_t max_payload_;

  flow_collector flows_;

  /// The triggers of the change, by name.
  std::map<std::string, const proto::Trigger*> triggers_;

  /// Only these can start themselves.
  std::set<std::string> in_circles_;

  result<> okay_ = ok();
};

} // namespace

void flow_collector::add(const std::string& name) {
  std::deque<std::string> open{name};
  while (!open.empty() && flows_.size() < max_flows) {
    auto next = std::move(open.front());
    open.pop_front();
    auto row = flows_.contains(next)
                 ? std::nullopt
                 : get_definition(view_, definition_kind::flow, next);
    if (!row)
      continue;
    auto& flow = flows_[next] = std::move(*row->mutable_flow());
    for (auto& job : flow.jobs())
      if (!job.flow().empty())
        open.push_back(job.flow());
  }
}

void flow_collector::add_below(const proto::Flow& x) {
  for (auto& job : x.jobs())
    if (!job.flow().empty())
      add(job.flow());
}

const proto::Flow* flow_collector::find(const std::string& name) const {
  auto found = flows_.find(name);
  return found == flows_.end() ? nullptr : &found->second;
}

std::set<std::string> changed_triggers(const proto::DefinitionCommand& x) {
  std::set<std::string> out;
  for (const auto& flow : x.put())
    out.insert(flow.name());
  for (const auto& trigger : x.put_triggers())
    out.insert(trigger.name());
  for (const auto* names : {&x.remove(), &x.remove_triggers(), &x.pause(),
                            &x.resume(), &x.discard()})
    out.insert(names->begin(), names->end());
  return out;
}

result<> check_change(const table_view& view, const proto::DefinitionCommand& x,
                      size_t max_payload) {
  return change_check{view, x, max_payload}.run();
}

trigger_circles circles_after(const table_view& view,
                              const proto::DefinitionCommand& x) {
  trigger_circles out{x};
  if (out.is_possible())
    for_each_definition_behind(view, "", [&](auto& row) {
      out.add(row);
      return true;
    });
  return out;
}

error no_such_definition(const table_view& view, const std::string& name,
                         bool is_trigger) {
  std::vector<std::string> names;
  auto add = [&](const proto::DefinitionRow& x) {
    if (x.has_trigger())
      names.push_back(x.trigger().name());
    else if (!is_trigger || x.flow().has_trigger())
      names.push_back(x.flow().name());
    return names.size() < max_names;
  };
  for_each_definition(view, definition_kind::flow, "", add);
  if (is_trigger)
    for_each_definition(view, definition_kind::trigger, "", add);
  auto meant = nearest(name, names);
  auto what = std::string{is_trigger ? "trigger" : "flow"};
  return {ec::not_found,
          "there is no " + what + " " + in_quotes(name)
            + (meant.empty() ? "; 'coppice " + what + " list' lists them"
                             : "; did you mean " + in_quotes(meant) + "?")};
}

} // namespace coppice
