// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `service_planner` that keeps places through restarts of nodes.

#include "runtime/service/service_planner.hpp"
#include "runtime/service/service_rules.hpp"

namespace coppice {

void service_planner::follow_adoption(const look& x,
                                      proto::ServicePlace& place) {
  auto may_crash_node = x.row.spec().form() == proto::NATIVE_SERVICE
                        && hosts.has_user_code(place.node());
  if ((!place.is_adoptable() && !may_crash_node) || is_over(place))
    return;
  auto adopted = place;
  adopted.set_incarnation(hosts.latest_start(place.node()));
  if (adopted.incarnation() > place.incarnation()
      && hosts.report(adopted, x.name()))
    place = std::move(adopted);
  auto& since = lives_[place.epoch()].away_since;
  if (hosts.look(place.node(), place.incarnation(), x.now)
      == service_hosts::standing::here)
    since.reset();
  else if (!since)
    since = x.now;
}

bool service_planner::awaits_adoption(const look& x,
                                      const proto::ServicePlace& place) const {
  using enum service_hosts::prospect;
  auto seen = lives_.find(place.epoch());
  if (seen == lives_.end() || !seen->second.away_since || is_over(place))
    return false;
  auto node = hosts.prospect_of(place.node(), place.incarnation());
  auto away = x.now - *seen->second.away_since;
  if (node == settled)
    return false;
  if (!place.is_adoptable())
    return node != silent && away < retry_.crash_report;
  if (outlives_restart(x.row, place))
    return node == regenerated || away < retry_.adoption;
  if (candidates(x, place.instance(), x.row.spec()).empty())
    return away < retry_.adoption;
  return node != silent && away < retry_.quick_adoption;
}

} // namespace coppice
