// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/held_alerts.hpp"

#include "storage/rows/spec_reader.hpp"

#include <set>
#include <string>

namespace coppice {

namespace {

constexpr int64_t alert_wait_warning_ms = 10'000;

/// Maximum number of alert runs to check, and of parts to check in each.
constexpr uint32_t max_alert_rows = 100;

/// Returns a task in a run that has been queued since *before_ms* or earlier,
/// and the time at which it was queued.
std::optional<std::pair<task_id, int64_t>>
find_waiting_part(const table_view& view, const task_id& id,
                  int64_t before_ms) {
  auto row = get_task(view, id).value_or(proto::TaskRow{});
  if (row.state() == proto::WAITING && row.due_ms() == 0
      && row.changed_ms() <= before_ms)
    return {{id, row.changed_ms()}};
  if (row.state() != proto::LEASED || !row.has_job())
    return std::nullopt;
  auto parts = parts_of(id, row);
  for (uint32_t i = 0; i < std::min(parts.count, max_alert_rows); ++i)
    if (auto found = find_waiting_part(view, parts.at(i), before_ms))
      return found;
  return std::nullopt;
}

} // namespace

void warn_of_held_alerts(const table_view& view, const group_time& now,
                         proto::CountsReply& out) {
  std::set<std::string> warned;
  for (auto& id :
       get_listed(view, task_list::alerts, {},
                  {UINT32_MAX, UINT32_MAX, UINT64_MAX}, max_alert_rows)) {
    auto held
      = find_waiting_part(view, id, now.state_ms - alert_wait_warning_ms);
    auto spec = held ? spec_reader{}.read(view, id) : std::nullopt;
    if (!spec || !warned.insert(spec->flow().trigger()).second)
      continue;
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::WARNING);
    x.set_since_ms(held->second + now.date_ms - now.state_ms);
    x.set_text("the alert " + spec->flow().trigger()
               + " has not been sent: its task is waiting for free resources");
    x.set_hint("coppice explain " + to_string(held->first));
    x.set_about("/v1/tasks/" + to_string(held->first));
  }
}

} // namespace coppice
