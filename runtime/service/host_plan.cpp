// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/host_plan.hpp"

#include "runtime/service/service_rules.hpp"

#include <set>

namespace coppice {

namespace {

bool is_to_leave(const proto::ServicePlace& x) {
  return x.status() == proto::SERVICE_LEAVING
         || x.status() == proto::SERVICE_STOPPED;
}

} // namespace

host_plan plan_host(const proto::ServicesReply& rows, const std::string& node,
                    uint64_t incarnation,
                    const std::map<instance_key, hosted_instance>& has) {
  host_plan result;
  std::map<instance_key, host_plan::placed> wanted;
  for (auto& row : rows.services())
    for (auto& place : row.places())
      if (instance_key key{{row.spec().name(), place.instance()},
                           place.epoch()};
          place.node() == node
          && (place.incarnation() == incarnation
              || (place.is_adoptable() && has.contains(key))))
        wanted[key] = {&row, &place};
  // An epoch that has lost its place must end here before the next one begins.
  std::set<service_instance> blocked;
  for (auto& [key, x] : has) {
    auto found = wanted.find(key);
    if (found == wanted.end() && x.over) {
      result.forget.push_back(key);
    } else if (found == wanted.end()) {
      blocked.insert(key.who);
      if (!x.ending && !(x.is_spared && x.leaving))
        (x.is_spared ? result.dismiss : result.end).push_back(key);
    } else if (!x.ending && !x.over && found->second.place->is_killed()) {
      result.end.push_back(key);
    } else if (!x.leaving && !x.ending && !x.over
               && is_to_leave(*found->second.place)) {
      result.leave.push_back(key);
    }
  }
  for (auto& [key, x] : wanted)
    if (!has.contains(key) && !blocked.contains(key.who)
        && is_staying(*x.place))
      result.start.push_back(x);
  return result;
}

} // namespace coppice
