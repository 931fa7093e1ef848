// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `service_planner` that handles crashes and bad versions of native
// services.

#include "runtime/service/service_faults.hpp"
#include "runtime/service/service_planner.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>

namespace coppice {

namespace {

const char* describe_call(uint64_t call) {
  return call == load_call       ? " while it loaded its state"
         : call == snapshot_call ? " in a snapshot"
                                 : " in a request";
}

} // namespace

void service_planner::follow_native(const look& x, proto::ServicePlace& place) {
  if (x.row.spec().form() != proto::NATIVE_SERVICE)
    return;
  auto* crash = hosts.crash_at(place);
  if (crash != nullptr && !is_over(place)) {
    place.set_status(proto::SERVICE_FAILED);
    place.set_why(
      look::shortened("it " + crash->cause() + describe_call(crash->call())));
  }
  auto& known = natives_[x.row.number()];
  if (place.status() == proto::SERVICE_READY)
    known = {place.node()};
  auto& seen = lives_[place.epoch()];
  if (place.status() != proto::SERVICE_FAILED || seen.failed)
    return;
  known.crashed_in
    = crash != nullptr ? std::optional{crash->call()} : std::nullopt;
  // The call is not repeated, so the backoff need not grow.
  if (crash != nullptr && crash->call() != load_call)
    records_.erase({x.row.number(), place.instance()});
  else if (!seen.first_ready)
    ++known.failed_starts[place.node()];
}

const service_planner::native_record&
service_planner::native_of(const look& x) const {
  static const native_record none;
  auto found = natives_.find(x.row.number());
  return found == natives_.end() ? none : found->second;
}

bool service_planner::crashes_at_start(const look& x) const {
  return native_of(x).crashed_in == load_call;
}

bool service_planner::has_untried_node(const look& x) const {
  auto& failed = native_of(x).failed_starts;
  return !failed.empty()
         && std::ranges::any_of(candidates(x, 0, x.row.spec()), [&](auto& y) {
              return !failed.contains(y.node);
            });
}

std::tuple<uint32_t, bool, bool>
service_planner::risk_on(const look& x, const std::string& node) const {
  auto& known = native_of(x);
  auto& failed = known.failed_starts;
  return {failed.contains(node) ? failed.at(node) : 0,
          !failed.empty() && node != known.last_ready,
          known.crashed_in && managers.contains(node)};
}

} // namespace coppice
