// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/unstarted_firings.hpp"

#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"

namespace coppice {

proto::FiringsReply unstarted_firings(const table_view& view,
                                      const trigger_planner& planner,
                                      const firing_history& x, int64_t now) {
  proto::FiringsReply out;
  auto add = [&](int64_t due, proto::TaskState state, const std::string& note) {
    auto& item = *out.add_firings();
    item.set_due_ms(due * 1'000);
    item.set_due(show_time(x.times.zone(), due));
    item.set_state(state);
    item.set_note(note);
    return static_cast<uint32_t>(out.firings_size()) < x.limit;
  };
  auto& name = x.trigger.name();
  auto definition = get_trigger(view, name);
  auto why = definition && definition->paused()
               ? "the trigger is paused"
               : planner.troubles().why_waiting(name, now);
  if (!why.empty()) {
    if (auto due = planner.owed_since(name))
      add(*due, proto::WAITING, why);
    auto size = get_backlog_size(view, name);
    auto note
      = size > 1 ? why + "; " + std::to_string(size) + " events wait" : why;
    for_each_in_backlog(view, name, [&](auto& event) {
      return add(event.at_ms() / 1'000, proto::WAITING, note);
    });
  }
  for (auto& row : get_firings(view, name))
    if (row.node() == no_node && !is_for_nodes(x.trigger))
      add(row.due_ms() / 1'000, row.state(), row.note());
  return out;
}

} // namespace coppice
