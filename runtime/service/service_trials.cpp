// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `service_planner` that decides whether the new revision of a
// deploy is healthy.

#include "runtime/service/service_planner.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>

namespace coppice {

void service_planner::prove(look& x) {
  auto is_new = [&](auto& y) {
    return x.row.has_deploy() && y.revision() == x.row.revision();
  };
  auto is_new_and_unhealthy = [&](auto& y) {
    return is_new(y) && y.status() == proto::SERVICE_UNHEALTHY;
  };
  auto any_is_unhealthy = std::ranges::any_of(x.places, is_new_and_unhealthy);
  for (auto& place : x.places) {
    auto& seen = lives_[place.epoch()];
    if (!is_new(place))
      seen.unwell = {};
    if (is_new_and_unhealthy(place) && seen.unwell_at)
      seen.unwell += x.now - *seen.unwell_at;
    seen.unwell_at
      = is_new_and_unhealthy(place) ? std::optional{x.now} : std::nullopt;
    // Sticky clients stay with the old process until that leaves.
    auto* twin = x.twin_of(place);
    auto is_shielded = x.row.spec().sticky() && twin && is_staying(*twin);
    if (place.status() != proto::SERVICE_READY || is_shielded)
      seen.tried_since.reset();
    else if (!seen.tried_since)
      seen.tried_since = x.now;
    if (is_new_and_unhealthy(place))
      place.clear_is_proven();
    else if (is_new(place) && !any_is_unhealthy && seen.tried_since
             && x.now >= *seen.tried_since + min_healthy_time_of(x.row.spec()))
      place.set_is_proven(true);
  }
}

std::string service_planner::deploy_failure(const look& x) const {
  if (!x.row.deploy().has_good() || x.row.removed())
    return {};
  if (hosts.is_class_missing(x.row.spec()))
    return describe_missing_class(x.row.spec());
  auto unhealthy_limit = unhealthy_timeout_of(x.row.spec());
  for (auto& place : x.places) {
    if (place.revision() != x.row.revision())
      continue;
    auto who = "instance " + std::to_string(place.instance()) + " on node "
               + place.node();
    if (x.was(place, proto::SERVICE_FAILED))
      return who + ": " + place.why();
    if (place.warning() == oversized_warning)
      return who + ": " + place.warning();
    if (place.renewal() == proto::RENEW_AT_ONCE)
      return who + " hung or reached a limit; see 'coppice regenerations'";
    if (place.status() == proto::SERVICE_UNHEALTHY
        && lives_.at(place.epoch()).unwell >= unhealthy_limit)
      return who + ", for " + format_duration(unhealthy_limit) + ": "
             + place.why();
  }
  return {};
}

} // namespace coppice
