// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the INFORMATION_CENTRE that forgets the nodes of fleets.

#include "actors/health/information_centre.hpp"

namespace coppice {

void information_centre_state::forget_gone() {
  if (now() < next_forgetting || !options.directory)
    return;
  next_forgetting = now() + options.forget_after / 2;
  auto since = now() - options.forget_after;
  if (list->gone_since(since).empty())
    return;
  proto::Request query;
  query.mutable_nodes()->set_part(proto::NodesRequest::WORK);
  // Failures are ignored, because the next round tries again.
  self->request(options.directory, options.forget_after, std::move(query))
    .then(
      [this, since](const proto::Reply& work) {
        std::set<std::string> busy;
        for (auto& x : work.nodes().nodes())
          if (x.leased() > 0)
            busy.insert(x.name());
        for (auto& node : list->gone_since(since)) {
          if (work.has_error() || busy.contains(node))
            continue;
          proto::NodeCommand command;
          command.set_node(node);
          command.set_forgotten(true);
          propose(std::move(command), [](auto&) {});
        }
      },
      [](const caf::error&) {});
}

} // namespace coppice
