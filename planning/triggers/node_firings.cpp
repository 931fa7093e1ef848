// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/node_firings.hpp"

#include "planning/runs/run_ends.hpp"
#include "planning/triggers/event_relay.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/schedule.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <utility>

namespace coppice {

namespace {

/// Time within which a node that comes back reports what it has started alone.
constexpr int64_t time_to_report_ms = 5'000;

bool is_unsuccessful_firing(const proto::NodeFiring& x) {
  return has_ended(x.state()) && x.state() != proto::SUCCEEDED;
}

/// Returns whether a node had no run for a due time, because it was too late.
bool is_missed_time(const proto::NodeFiring& x) {
  return x.state() == proto::SKIPPED && x.run().empty()
         && event_of_firing(x.key()) == 0;
}

proto::Cause cause_on_node(const proto::NodeFiring& x) {
  proto::Cause out;
  auto place = "on " + x.node() + ", ";
  auto text = x.note().empty() ? state_name(x.state()) : x.note();
  out.set_text(text.find(place) == text.npos ? place + text : text);
  if (!x.run().empty())
    out.set_path(x.trigger() + " --node " + x.node());
  return out;
}

} // namespace

std::string find_doubt(const table_view& view, const proto::NodeFiring& x,
                       int64_t now_ms) {
  if (!get_firings(view, x.trigger(), x.key()).empty())
    return {};
  auto row = get_trigger(view, x.trigger());
  auto service = row ? service_of(trigger_in(*row)) : "";
  auto found = service.empty() ? std::nullopt : get_service(view, service);
  if (!found)
    return {};
  for (auto& place : found->places()) {
    if (place.instance() != 0 || place.node() != x.node()
        || x.due_ms() >= place.changed_ms())
      continue;
    auto former = get_list_row(view, place.former_node());
    if (!former)
      continue;
    auto is_cut_off = former->state == node_state::down
                      && former->cause == down_cause::silent;
    auto is_back = former->state == node_state::healthy
                   && now_ms - former->changed_ms < time_to_report_ms;
    if (is_cut_off || is_back)
      return place.former_node();
  }
  return {};
}

std::optional<proto::RunEnd> find_end(const table_view& view,
                                      const proto::NodeFiring& x) {
  auto row = get_trigger(view, x.trigger());
  if (!row)
    return std::nullopt;
  auto trigger = trigger_in(*row);
  size_t succeeded = 0;
  size_t failed = 0;
  auto reports = get_firings(view, x.trigger(), x.key());
  // After a burst, the history is too short to have this one.
  if (std::ranges::none_of(reports,
                           [&](auto& y) { return y.node() == x.node(); }))
    reports.push_back(x);
  for (auto& y : reports) {
    succeeded += y.state() == proto::SUCCEEDED ? 1 : 0;
    failed += is_unsuccessful_firing(y) ? 1 : 0;
  }
  auto all = workers_for(
               trigger, workers_in(get_list_rows(view), get_time(view).date_ms))
               .size();
  auto end
    = judge(trigger, succeeded, failed, std::max(all, succeeded + failed));
  if (end == joint_end::open)
    return std::nullopt;
  proto::RunEnd out;
  out.set_key(x.key());
  out.set_flow(x.trigger());
  out.set_state(end == joint_end::succeeded ? proto::SUCCEEDED : proto::FAILED);
  out.set_trigger(x.trigger());
  out.set_scheduled_ms(x.due_ms());
  if (end == joint_end::succeeded) {
    set_result_from_note(out, x.note());
    return out;
  }
  std::stable_partition(reports.begin(), reports.end(),
                        std::not_fn(is_missed_time));
  auto found = std::ranges::find_if(reports, is_unsuccessful_firing);
  auto& guilty = found == reports.end() ? x : *found;
  if (is_missed_time(guilty))
    out.set_state(proto::SKIPPED);
  out.mutable_error()->set_message(guilty.note());
  *out.mutable_cause() = cause_on_node(guilty);
  return out;
}

std::vector<proto::NodeFiring> find_untold(const table_view& view,
                                           const std::string& trigger) {
  std::map<std::string, proto::NodeFiring> all;
  for (auto& x : get_firings(view, trigger)) {
    auto& row = all[x.key()];
    auto told = row.told() || x.told();
    row = x;
    row.set_told(told);
  }
  std::vector<proto::NodeFiring> out;
  for (auto& [key, row] : all)
    if (!row.told())
      out.push_back(std::move(row));
  return out;
}

void add_node_firings(const table_view& view, const proto::Trigger& x,
                      uint32_t limit, proto::FiringsReply& out) {
  // By due time, the latest first, and then by key.
  std::map<std::pair<int64_t, std::string>, proto::FiringsReply::Item> all;
  auto zone = time_zone::find(x.schedule().zone());
  for (auto& row : get_firings(view, x.name())) {
    auto& item = all[{-row.due_ms(), row.key()}];
    item.set_due_ms(row.due_ms());
    item.set_due(
      show_time(zone ? zone.value() : time_zone{}, row.due_ms() / 1'000));
    *item.add_nodes() = row;
  }
  auto workers = service_of(x).empty()
                   ? workers_for(x, workers_in(get_list_rows(view),
                                               get_time(view).date_ms))
                   : std::vector<known_worker>{};
  for (auto& [key, item] : all) {
    if (static_cast<uint32_t>(out.firings_size()) == limit)
      return;
    for (auto& worker : workers)
      if (std::none_of(item.nodes().begin(), item.nodes().end(),
                       [&](auto& y) { return y.node() == worker.node; }))
        item.add_silent(worker.node);
    item.set_expected(
      static_cast<uint32_t>(item.nodes_size() + item.silent_size()));
    *out.add_firings() = std::move(item);
  }
}

} // namespace coppice
