// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/trigger_answers.hpp"

#include "runtime/trigger/firing.hpp"

#include <algorithm>
#include <set>
#include <string>

namespace coppice {

namespace {

/// Time after which a firing without a run was missed.
constexpr int64_t patience_s = 60;

} // namespace

result<schedule> schedule_in(const proto::TriggersReply& x,
                             const proto::Schedule& rules) {
  return schedule::make(
    rules, [&x](const std::string& name) -> const proto::Calendar* {
      auto& all = x.calendars();
      auto found = std::find_if(all.begin(), all.end(),
                                [&](auto& y) { return y.name() == name; });
      return found == all.end() ? nullptr : &*found;
    });
}

void add_missed(const firing_history& x, int64_t now,
                proto::FiringsReply& out) {
  auto& all = *out.mutable_firings();
  std::set<int64_t> started;
  for (auto& item : all)
    started.insert(item.due_ms() / 1'000);
  auto is_full = static_cast<uint32_t>(all.size()) >= x.limit;
  auto since = is_full ? std::max(x.since, *started.begin()) : x.since;
  auto until = now - delay_of(x.trigger) - patience_s;
  for (auto due : x.times.last(since, until, x.limit))
    if (!started.contains(due)) {
      auto& item = *out.add_firings();
      item.set_due_ms(due * 1'000);
      item.set_due(show_time(x.times.zone(), due));
    }
  std::stable_sort(all.begin(), all.end(),
                   [](auto& a, auto& b) { return a.due_ms() > b.due_ms(); });
  if (static_cast<uint32_t>(all.size()) > x.limit)
    all.DeleteSubrange(static_cast<int>(x.limit),
                       all.size() - static_cast<int>(x.limit));
}

proto::FiringsReply merge_firings(const firing_history& x,
                                  const proto::ListReply& runs, int64_t now,
                                  const proto::FiringsReply& unstarted) {
  std::set<int64_t> started;
  proto::FiringsReply out;
  for (auto& run : runs.tasks()) {
    auto& item = *out.add_firings();
    item.set_due_ms(run.scheduled_ms());
    item.set_due(show_time(x.times.zone(), run.scheduled_ms() / 1'000));
    *item.mutable_run() = run;
    started.insert(run.scheduled_ms());
  }
  // A new leader repeats firings that have started, and may fail at that. But
  // one second can have several events, each with its own fate.
  auto has_events = !x.trigger.schedule().on().empty();
  for (auto& item : unstarted.firings())
    if (!started.contains(item.due_ms())
        || (has_events && item.state() != proto::SKIPPED))
      *out.add_firings() = item;
  add_missed(x, now, out);
  return out;
}

} // namespace coppice
