// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/lag_watch.hpp"

namespace coppice {

std::vector<uint64_t>
lag_watch::look(const std::map<uint64_t, uint64_t>& matches,
                uint64_t last_index, time_point now) {
  std::erase_if(goals_, [&](auto& x) { return !matches.contains(x.first); });
  std::vector<uint64_t> out;
  for (auto [member, match] : matches) {
    auto& next = goals_[member];
    if (match >= next.index)
      next = {last_index, now};
    else if (now - next.since >= limit)
      out.push_back(member);
  }
  return out;
}

bool lag_watch::lacks(uint64_t member, uint64_t match, time_point then) const {
  auto i = goals_.find(member);
  return i != goals_.end() && match < i->second.index
         && i->second.since <= then;
}

} // namespace coppice
