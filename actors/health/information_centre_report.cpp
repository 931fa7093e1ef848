// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the INFORMATION_CENTRE.

#include "actors/health/information_centre.hpp"
#include "actors/state_report.hpp"

#include <fmt/format.h>

namespace coppice {

std::string inspect_state(const information_centre_state& x) {
  state_report out;
  out.line(fmt::format("{} subscribers, {} waiting queries; the brake is {}",
                       x.subscribers.size(), x.queries.size(),
                       x.braked ? "on" : "off"));
  out.nodes(x.list->table().rows());
  auto node_of = [](auto& entry) { return entry.first.node; };
  out.list("nodes being dialled", x.dials, node_of);
  out.list("nodes never reached at their address", x.unreached, node_of);
  out.list("refused nodes", x.refusals,
           [](auto& y) { return y.first + ": " + y.second; });
  return out.text();
}

} // namespace coppice
