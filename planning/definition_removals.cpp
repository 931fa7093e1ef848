// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/definition_removals.hpp"

#include "planning/definition_rules.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// The flows and triggers as they will be after a change.
class next_definitions {
public:
  next_definitions(const table_view& view, const proto::DefinitionCommand& x)
    : view_(view) {
    for (const auto& flow : x.put())
      *changed_[{definition_kind::flow, flow.name()}].emplace().mutable_flow()
        = flow;
    for (const auto& trigger : x.put_triggers())
      *changed_[{definition_kind::trigger, trigger.name()}]
         .emplace()
         .mutable_trigger() = trigger;
    for (const auto& name : x.remove())
      changed_[{definition_kind::flow, name}].reset();
    for (const auto& name : x.remove_triggers())
      changed_[{definition_kind::trigger, name}].reset();
  }

  std::optional<proto::DefinitionRow> find(definition_kind kind,
                                           const std::string& name) const {
    auto own = changed_.find({kind, name});
    return own == changed_.end() ? get_definition(view_, kind, name)
                                 : own->second;
  }

  /// Returns the trigger of this name, which may be that of a flow.
  std::optional<proto::Trigger> find_trigger(const std::string& name) const {
    for (auto kind : {definition_kind::trigger, definition_kind::flow})
      if (auto row = find(kind, name);
          row && (row->has_trigger() || row->flow().has_trigger()))
        return trigger_in(*row);
    return std::nullopt;
  }

  void
  for_each(const std::function<void(const proto::DefinitionRow&)>& fun) const {
    for (const auto& [key, row] : changed_)
      if (row)
        fun(*row);
    for (auto kind : {definition_kind::flow, definition_kind::trigger})
      for_each_definition(view_, kind, "", [&](auto& row) {
        if (!changed_.contains({kind, definition_key(row).substr(1)}))
          fun(row);
        return true;
      });
  }

private:
  const table_view& view_;

  /// A removed definition has no row.
  std::map<std::pair<definition_kind, std::string>,
           std::optional<proto::DefinitionRow>>
    changed_;
};

/// Checks that no definition starts one that is removed, or waits for its end.
result<> check_unused(const table_view& view,
                      const proto::DefinitionCommand& x) {
  const next_definitions next{view, x};
  const std::set flows(x.remove().begin(), x.remove().end());
  auto gone = flows;
  gone.insert(x.remove_triggers().begin(), x.remove_triggers().end());
  std::erase_if(gone, [&](auto& name) {
    return next.find(definition_kind::flow, name) || next.find_trigger(name);
  });
  result<> out = ok();
  if (gone.empty() && flows.empty())
    return out;
  next.for_each([&](const proto::DefinitionRow& row) {
    auto trigger = trigger_in(row);
    auto refuse = [&](const std::string& use, const std::string& name) {
      out = error{ec::conflict,
                  (row.has_trigger() ? "the trigger " : "the flow ")
                    + in_quotes(trigger.name()) + use + in_quotes(name)};
    };
    for (const auto& job : row.flow().jobs())
      if (flows.contains(job.flow()))
        refuse(" runs the flow ", job.flow());
    for (const auto& event : trigger.schedule().on())
      if (auto name = event.substr(event.find(':') + 1);
          (event.starts_with(ended_prefix) || event.starts_with(failed_prefix))
          && gone.contains(name))
        refuse(" waits for the end of ", name);
  });
  return out;
}

/// Returns the number of events in the backlog of *before* that *after* does
/// not wait for.
uint64_t count_stranded(const table_view& view, const proto::Trigger& before,
                        const std::optional<proto::Trigger>& after) {
  if (!after)
    return get_backlog_size(view, before.name());
  std::set lost(before.schedule().on().begin(), before.schedule().on().end());
  for (const auto& event : after->schedule().on())
    lost.erase(event);
  uint64_t out = 0;
  if (!lost.empty())
    for_each_in_backlog(view, before.name(), [&](auto& event) {
      out += lost.count(event_name(event));
      return true;
    });
  return out;
}

} // namespace

result<> check_pruning(const table_view& view, proto::Request& asked) {
  auto& request = *asked.mutable_change_flows();
  const std::set files(request.pruned_files().begin(),
                       request.pruned_files().end());
  if (files.empty())
    return ok();
  auto caller = owner_named_by(asked.by());
  auto& x = *request.mutable_change();
  for (auto [kind, names] :
       {std::pair{definition_kind::flow, x.mutable_remove()},
        {definition_kind::trigger, x.mutable_remove_triggers()},
        {definition_kind::calendar, x.mutable_remove_calendars()}})
    for (auto& name : std::exchange(*names, {}))
      if (auto row = get_definition(view, kind, name);
          row && row->owner() == caller && files.contains(row->file()))
        names->Add(std::move(name));
  return check_unused(view, x);
}

result<> check_backlogs_kept(const table_view& view,
                             const proto::DefinitionCommand& x) {
  auto names = changed_triggers(x);
  for (const auto& name : x.discard())
    names.erase(name);
  const next_definitions next{view, x};
  for (const auto& name : names) {
    auto row = get_trigger(view, name);
    if (!row || get_backlog_size(view, name) == 0)
      continue;
    auto after = next.find_trigger(name);
    auto count = count_stranded(view, trigger_in(*row), after);
    if (count == 0)
      continue;
    std::string text
      = after ? "the new 'on' of the trigger " : "removing the trigger ";
    text += in_quotes(name) + " would drop " + std::to_string(count);
    text += count == 1 ? " event" : " events";
    text += " from its backlog; let the backlog run first, or drop it with "
            "'coppice trigger resume --discard ";
    return error{ec::conflict, text + name + "'"};
  }
  return ok();
}

} // namespace coppice
