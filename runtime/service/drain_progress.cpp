// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/drain_progress.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/environment.hpp"

#include <algorithm>

namespace coppice {

services_left find_left(const std::string& node, const proto::NodesReply& nodes,
                        const proto::ServicesReply& services) {
  services_left out;
  for (auto& row : services.services()) {
    auto rules = label_rules_of(row.spec());
    auto can_move = std::ranges::any_of(nodes.nodes(), [&](auto& x) {
      std::vector<std::string> labels{x.labels().begin(), x.labels().end()};
      for (auto& tool : x.tools())
        labels.push_back(std::string{tool_label_prefix} + tool);
      return x.worker() && x.state() == "healthy" && x.drained_ms() == 0
             && accepts_fleet(row.spec(), x.fleet())
             && has_code_for(row.spec(), x.service_classes())
             && labels_match(rules, labels);
    });
    for (auto& x : row.places()) {
      if (x.node() != node || is_over(x))
        continue;
      auto name = row.spec().name() + '/' + std::to_string(x.instance());
      auto& list = can_move && !x.has_data() ? out.moving : out.staying;
      list += (list.empty() ? "" : ", ") + name;
      if (x.has_data())
        out.advice += "service " + name + " stays, because its data is there; "
                      + describe_fresh_start(row, x.instance()) + '\n';
    }
  }
  return out;
}

} // namespace coppice
