// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/complete_nodes.hpp"

#include "actors/replies.hpp"

#include <thread>

namespace coppice {

result<proto::Reply> ask_complete_nodes(client& cluster,
                                        std::chrono::milliseconds timeout,
                                        proto::NodesRequest::Part part) {
  auto deadline = std::chrono::steady_clock::now() + timeout;
  proto::Request request;
  request.mutable_nodes()->set_part(part);
  for (;;) {
    auto reply = cluster.ask(request);
    if (!reply || !is_incomplete(reply.value()))
      return reply;
    // A note on a missing leader comes last.
    auto& notes = reply.value().nodes().notes();
    if (std::chrono::steady_clock::now() >= deadline)
      return refusal(
        ec::not_leader,
        "the list of nodes is incomplete, because a leader is missing; "
        "'coppice nodes' shows what is known"
          + (notes.empty() ? "" : ". " + *notes.rbegin()));
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
}

} // namespace coppice
