// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/chunk_gate.hpp"

namespace coppice {

namespace {

/// A goal that is reached when it is older than this is replaced, so that the
/// gate also waits for the chunks stored in the meantime.
constexpr auto goal_refresh_age = std::chrono::seconds{10};

} // namespace

bool chunk_gate::allows(const change& x, const chunk_cluster& cluster,
                        uint64_t last_chunk, time_point now) {
  auto is_reached = [&] {
    std::vector<uint64_t> complete;
    for (auto member : x.voters)
      if (cluster.chunks_of(member) >= goal_->last_chunk)
        complete.push_back(member);
    return chunk_cluster{.voters = x.voters}.is_majority(complete)
           && (x.newcomer == 0
               || cluster.chunks_of(x.newcomer) >= goal_->last_chunk);
  };
  if (!goal_ || goal_->voters != cluster.voters
      || (now - goal_->set_at > goal_refresh_age && is_reached()))
    goal_ = {cluster.voters, last_chunk, now};
  return is_reached();
}

} // namespace coppice
