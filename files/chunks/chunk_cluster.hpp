// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// What a manager knows about the chunk files of all managers. Managers are
/// identified by their member numbers.
struct chunk_cluster {
  /// Returns whether *ids* include a majority of the voters.
  bool is_majority(const auto& ids) const {
    auto votes = std::ranges::count_if(voters, [&](uint64_t x) {
      return std::find(ids.begin(), ids.end(), x) != ids.end();
    });
    return 2 * static_cast<size_t>(votes) > voters.size();
  }

  /// Returns the number up to which a manager has all chunks; 0 if unknown.
  uint64_t chunks_of(uint64_t member) const {
    auto i = peers.find(member);
    return member == self ? chunks_to : i == peers.end() ? 0 : i->second;
  }

  /// Returns the size of the smallest disk that a member is known to have.
  uint64_t smallest_disk() const {
    auto out = disk_bytes;
    for (auto [member, bytes] : disks)
      if (bytes > 0 && std::ranges::count(members, member) > 0)
        out = std::min(out, bytes);
    return out;
  }

  /// This manager's member number.
  uint64_t self = 0;

  /// This manager's disk size, and the number up to which it has all chunks;
  /// see `ManagerHello`.
  uint64_t disk_bytes = 0;
  uint64_t chunks_to = 0;

  /// Whether this manager is missing chunks that another manager may have.
  bool is_fetching = false;

  /// The members and voters of the group "files", according to this manager's
  /// log.
  std::vector<uint64_t> members{};
  std::vector<uint64_t> voters{};

  /// The `chunks_to` of the other managers that are connected.
  std::map<uint64_t, uint64_t> peers{};

  /// The `disk_bytes` that each manager last reported.
  std::map<uint64_t, uint64_t> disks{};
};

} // namespace coppice
