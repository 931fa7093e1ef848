// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/firing_desk.hpp"

#include "planning/triggers/event_relay.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/schedule.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Maximum length of the reason stored for a firing that did not start.
constexpr size_t max_skip_reason_bytes = 1'000;

/// Refusals for less than this are normal, for example during an election.
constexpr int64_t refusal_grace_s = 3;

/// Returns whether a trigger has nodes, and all are down or stopped.
bool are_all_nodes_down(const table_view& view, const proto::Trigger& x) {
  auto rows = get_list_rows(view);
  for (auto& row : rows)
    if (row.state == node_state::left)
      row.state = node_state::down;
  // A time of 0 includes nodes however long ago they went down.
  auto own = workers_for(x, workers_in(rows, 0));
  return !own.empty() && std::ranges::none_of(own, &known_worker::healthy);
}

} // namespace

proto::LastRun missed_run(const proto::Trigger& x, int64_t due,
                          const std::string& why) {
  proto::LastRun out;
  out.set_trigger(x.name());
  out.set_state(proto::SKIPPED);
  out.set_scheduled_ms(due * 1'000);
  out.set_cause(why);
  return out;
}

std::string firing_desk::find_obstacle(const table_view& view,
                                       const proto::Trigger& x) const {
  auto is_here = starts_at(here, x);
  if (auto service = service_of(x);
      !is_here && !service.empty() && !has_owner(view, service))
    return "its service " + service + " is not ready on any node";
  if (auto okay = expect_zones(x.schedule(), "node " + node); is_here && !okay)
    return okay.error().message;
  if (x.schedule().needs() == proto::NODES_UNSPECIFIED)
    return !is_here && service_of(x).empty() && are_all_nodes_down(view, x)
             ? "none of its nodes is healthy"
             : "";
  auto workers = here.node.empty()
                   ? workers_in(get_list_rows(view), get_time(view).date_ms)
                   : here.workers;
  return has_needed(x, workers)
           ? ""
           : "too few of its nodes are healthy for 'needs'";
}

void firing_desk::give_up(const due_run& x, proto::TaskState state,
                          const std::string& why) {
  auto row = to_firing(x, here.node.empty() ? no_node : here.node, state);
  row.set_note(clean_utf8(why, max_skip_reason_bytes));
  // Without a run there is no end for other triggers to wait for.
  row.set_told(here.node.empty());
  records.add(row);
}

void firing_desk::missed(const proto::Trigger& x, int64_t due,
                         const time_zone& zone) {
  constexpr auto why = "it could not start in time, and its 'missed' or "
                       "'within' allows no late run";
  if (here.node.empty())
    records.add(missed_run(x, due, why));
  // The service may have been on another node; see `check_nodes`.
  else if (service_of(x).empty())
    give_up({x.name(), {}, firing_key(x.name(), due, zone), due},
            proto::SKIPPED, why);
}

void firing_desk::check_nodes(const table_view& view, const proto::Trigger& x,
                              int64_t due, const time_zone& zone) {
  if (!get_firings(view, x.name(), firing_key(x.name(), due, zone)).empty())
    return;
  auto why = find_obstacle(view, x);
  // Such a node reports a firing before it starts it; others at its end.
  if (why.empty() && !service_of(x).empty())
    why = "the node of its service " + service_of(x) + " has not started it";
  if (!why.empty())
    records.add(missed_run(x, due, why));
}

void firing_desk::settled(const due_run& x, const run_fate& fate, int64_t now) {
  if (fate.what == run_fate::refused)
    return troubles.waits(x.trigger,
                          clean_utf8(fate.why, max_skip_reason_bytes), now,
                          refusal_grace_s);
  if (fate.what == run_fate::failed_for_good)
    give_up(x, proto::FAILED, fate.why);
}

} // namespace coppice
