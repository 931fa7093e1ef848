// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/trigger_history.hpp"

#include "tests/simulation/os/clocks.hpp"

#include <algorithm>
#include <span>

namespace coppice::sim {

namespace {

bool is_due_in(const trigger_state& x, std::chrono::seconds due) {
  auto date = (first_date + due).count();
  return x.rules && !x.is_paused && x.times.next(date - 1) == date;
}

bool meets_condition(const trigger_state& x, const emitted_event& event) {
  return !x.rules || x.rules->when().empty() || event.is_urgent;
}

bool has_within(const trigger_state& x) {
  return x.rules && x.rules->has_within();
}

} // namespace

expected_run trigger_history::expect(std::chrono::seconds due) const {
  // The states that may have been in force at that time, and all later ones.
  std::span since{states};
  while (since.size() > 1 && since[1].acknowledged_at + clocks.max < due)
    since = since.subspan(1);
  expected_run out;
  auto is_due = [due](auto& x) { return is_due_in(x, due); };
  if (auto first = std::ranges::find_if(since, is_due);
      first != since.end() && first->sent_at + clocks.min <= due)
    out.min_version = first->version;
  out.is_required = std::ranges::all_of(since, [&](auto& x) {
    return is_due(x) && x.rules->zone() == since.front().rules->zone();
  });
  out.may_expire = std::ranges::any_of(since, has_within);
  return out;
}

expected_run trigger_history::expect(const emitted_event& x) const {
  auto& then = states[x.state];
  if (!then.rules || std::ranges::count(then.rules->on(), x.name) == 0
      || !meets_condition(then, x))
    return {};
  auto since = std::span{states}.subspan(x.state);
  auto later = since.subspan(1);
  // In a pause, the event waits until the trigger is resumed or discards it.
  auto active = std::ranges::find(since, false, &trigger_state::is_paused);
  auto discard = std::ranges::find(later, true, &trigger_state::discards);
  if (active == since.end()
      || (discard != later.end() && &*discard <= &*active))
    return {};
  expected_run out{active->version};
  out.may_expire = std::ranges::any_of(since, has_within);
  out.is_required
    = discard == later.end() && !states.back().is_paused
      && std::ranges::all_of(later,
                             [&](auto& y) { return meets_condition(y, x); })
      && !(out.may_expire
           && std::ranges::any_of(since, &trigger_state::is_paused));
  return out;
}

} // namespace coppice::sim
