// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the REQUEST_FORWARDER.

#include "actors/state_report.hpp"
#include "gateway/request_forwarder.hpp"
#include "runtime/service/service_rules.hpp"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace coppice {

std::string inspect_state(const request_forwarder_state& x) {
  state_report out;
  out.line(x.known == 0 ? "no manager has sent the routes yet"
                        : fmt::format("the routes have version {}", x.known));
  std::vector<std::string> routes;
  for (auto& row : x.services.services())
    for (auto& place : row.places())
      routes.push_back(fmt::format(
        "{}/{}: {}", row.spec().name(), place.instance(),
        place.node().empty()
          ? "on no node"
          : fmt::format("{} on {} at {}, epoch {}", describe(place.status()),
                        place.node(), place.address(), place.epoch())));
  out.list("routes", routes, std::identity{});
  out.list("nodes that are down", x.down, [](auto& y) { return y.first; });
  return out.text();
}

} // namespace coppice
