// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of SERVICE_HOST that shows its instances in the supervision tree.

#include "actors/services/service_host.hpp"
#include "actors/supervise/part_desk.hpp"
#include "runtime/service/service_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace coppice {

caf::result<proto::Reply>
service_host_state::on_tree_request(const proto::Request& x) {
  std::vector<known_part> parts;
  for (auto i = all.begin(); i != all.end(); ++i) {
    auto& [who, epoch] = i->first;
    auto& y = i->second;
    auto label = fmt::format("{}-{}", who.service, who.instance);
    if (auto next = std::next(i); next != all.end() && next->first.who == who)
      label += fmt::format("@{}", epoch); // It has a successor on this node.
    auto& part = parts.emplace_back(
      running_part(label, caf::actor_cast<caf::actor>(y.run), y.since_ms));
    part.replaceable = !y.is_adoptable;
    if (!y.run)
      part.row.set_state(proto::TreePart::ENDED);
    part.row.set_work(
      fmt::format("service, epoch {}, {}", epoch, describe(y.report.status())));
    for (auto& row : rows.services())
      if (row.spec().name() == who.service) {
        part.row.set_restarts(static_cast<uint32_t>(row.failures()));
        // What follows quotes the output of a process, which is not for
        // viewers.
        auto& why = row.last_failure();
        part.row.set_last_end(why.substr(0, why.find("; its output")));
      }
  }
  return answer_for_parts(self, x, {}, std::move(parts));
}

} // namespace coppice
