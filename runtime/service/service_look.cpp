// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_look.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <set>

namespace coppice {

service_look::service_look(const proto::ServiceRow& stored,
                           std::chrono::steady_clock::time_point time)
  : row(stored),
    now(time),
    places(stored.places().begin(), stored.places().end()) {
  for (auto& x : places) {
    if (row.spec().data_is_cache() || row.removed())
      x.clear_has_data();
    if (!x.last_node().empty())
      from[x.instance()]
        = {x.last_node(), service_origin::bond::returns, x.has_data()};
  }
}

bool service_look::is_wanted(uint32_t instance) const {
  return !row.removed() && instance < instances_of(row.spec());
}

bool service_look::has(uint32_t instance) const {
  return std::ranges::any_of(places,
                             [&](auto& x) { return x.instance() == instance; });
}

bool service_look::was(const proto::ServicePlace& place,
                       proto::ServiceStatus status) const {
  return std::ranges::any_of(row.places(), [&](auto& x) {
    return x.instance() == place.instance() && x.epoch() == place.epoch()
           && x.status() == status;
  });
}

const proto::ServicePlace*
service_look::twin_of(const proto::ServicePlace& place) const {
  for (auto& x : places)
    if (x.instance() == place.instance() && x.epoch() != place.epoch())
      return &x;
  return nullptr;
}

size_t service_look::unavailable() const {
  std::set<uint32_t> ready;
  for (auto& x : places)
    if (is_wanted(x.instance()) && x.status() == proto::SERVICE_READY)
      ready.insert(x.instance());
  return row.removed() ? 0 : instances_of(row.spec()) - ready.size();
}

bool service_look::is_on_trial(const proto::ServicePlace& place) const {
  return row.deploy().has_good() && place.revision() == row.revision()
         && !place.node().empty() && !place.is_proven();
}

uint64_t service_look::revision_to_give() const {
  return std::ranges::any_of(places, [&](auto& x) { return is_on_trial(x); })
           ? row.deploy().good().revision()
           : row.revision();
}

bool service_look::has_good_revision(uint32_t instance) const {
  return row.deploy().has_good()
         && instance < instances_of(row.deploy().good().spec());
}

std::string service_look::data_node(uint32_t instance) const {
  auto last = from.find(instance);
  auto out
    = last != from.end() && last->second.has_data ? last->second.node : "";
  for (const auto& x : places)
    if (x.instance() == instance && x.has_data() && !x.node().empty())
      out = x.node();
  return out;
}

std::string service_look::shortened(const std::string& x) {
  constexpr size_t max_bytes = 900;
  return std::string{utf8_prefix(x, max_bytes)};
}

} // namespace coppice
