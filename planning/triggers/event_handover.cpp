// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/event_handover.hpp"

#include "planning/definition_rules.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

event_handover::event_handover(const table_view& view,
                               const proto::DefinitionCommand& x) {
  auto add = [](const proto::Schedule& rules, std::set<std::string>& to) {
    to.insert(rules.on().begin(), rules.on().end());
  };
  for (const auto& flow : x.put())
    add(flow.trigger(), events_);
  for (const auto& trigger : x.put_triggers())
    add(trigger.schedule(), events_);
  for (const auto& name : changed_triggers(x))
    if (auto row = get_trigger(view, name)) {
      auto trigger = trigger_in(*row);
      add(trigger.schedule(), events_);
      if (is_for_nodes(trigger) && !row->paused())
        add(trigger.schedule(), of_nodes_);
    }
}

bool event_handover::is_handled(const table_view& view,
                                uint64_t handled) const {
  return !has_event_after(view, handled, events_);
}

bool event_handover::has_reached_nodes(const table_view& view,
                                       uint64_t seen) const {
  return !has_event_after(view, seen, of_nodes_);
}

void event_handover::guard(proto::DefinitionCommand& x,
                           uint64_t handled) const {
  x.mutable_settled_events()->Assign(events_.begin(), events_.end());
  x.set_handled_event(empty() ? 0 : handled);
}

} // namespace coppice
