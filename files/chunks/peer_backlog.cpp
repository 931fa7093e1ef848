// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/peer_backlog.hpp"

#include <algorithm>

namespace coppice {

std::vector<uint64_t> peer_backlog::send(const chunk_cluster& cluster,
                                         bool is_commit) {
  std::vector<uint64_t> all;
  size_t min_open = cluster.voters.size() > 1 ? SIZE_MAX : 0;
  for (auto member : cluster.members) {
    if (!cluster.peers.contains(member))
      continue;
    all.push_back(member);
    if (std::ranges::count(cluster.voters, member) > 0)
      min_open = std::min(min_open, peers_[member].open);
  }
  std::vector<uint64_t> out;
  for (auto member : all) {
    auto& x = peers_[member];
    x.is_behind
      |= x.open > max_extra_pending && x.open - max_extra_pending > min_open;
    if (is_commit || !x.is_behind)
      out.push_back(member);
  }
  auto with_self = out;
  with_self.push_back(cluster.self);
  if (!cluster.is_majority(with_self))
    out = all;
  for (auto member : out)
    ++peers_[member].open;
  return out;
}

void peer_backlog::answered(uint64_t member) {
  if (auto i = peers_.find(member); i != peers_.end() && --i->second.open == 0)
    peers_.erase(i);
}

} // namespace coppice
