// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/restored_triggers.hpp"

#include "planning/triggers/trigger_planner.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/last_run_rows.hpp"

#include <vector>

namespace coppice {

void record_missed_times(table_view& view, int64_t now_ms) {
  const trigger_planner planner;
  std::vector<proto::LastRun> missed;
  for_each_definition_behind(view, "", [&](auto& row) {
    if (!row.has_trigger() && !row.flow().has_trigger())
      return true;
    auto trigger = trigger_in(row);
    // Nodes continue to fire their triggers, whatever happens to the managers.
    if (is_for_nodes(trigger))
      return true;
    auto until = now_ms / 1'000 - delay_of(trigger);
    for (auto due : planner.unstarted(view, row, until, 1))
      missed.push_back(
        missed_run(trigger, due,
                   "the cluster was restored from an earlier backup, and "
                   "cannot know whether it has run"));
    return true;
  });
  for (auto& x : missed) {
    auto known = get_last_run(view, definition_kind::trigger, x.trigger())
                   .value_or(proto::LastRun{});
    x.set_ended_ms(now_ms);
    x.set_succeeded_ms(known.succeeded_ms());
    if (x.scheduled_ms() > known.scheduled_ms())
      put_last_run(view, x);
  }
}

} // namespace coppice
