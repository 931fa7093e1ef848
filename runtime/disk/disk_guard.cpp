// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/disk_guard.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr uint64_t max_margin_bytes = uint64_t{4} << 30;

/// Whatever the reserve is, a user who has written less is never to blame.
constexpr uint64_t min_blamed_bytes = uint64_t{8} << 20;

uint64_t increase(uint64_t from, uint64_t to) {
  return to - std::min(from, to);
}

} // namespace

disk_guard::disk_guard(uint64_t reserve_bytes)
  : reserve_(reserve_bytes),
    margin_(std::min(reserve_bytes / 4, max_margin_bytes)) {
  // nop
}

void disk_guard::reset(uint64_t free_bytes) {
  set_baseline(free_bytes, {});
}

std::optional<uint64_t>
disk_guard::find_culprit(uint64_t free_bytes, const std::vector<command>& xs) {
  if (free_bytes >= min_free_bytes() || !free_before_ || xs.empty()) {
    set_baseline(free_bytes, xs);
    return std::nullopt;
  }
  auto growth_of = [&](const command& x) {
    auto i = bytes_before_.find(x.id);
    return increase(i != bytes_before_.end() ? i->second : x.placed_bytes,
                    x.bytes);
  };
  uint64_t total = 0;
  std::map<std::string, uint64_t> by_user;
  for (auto& x : xs) {
    total += growth_of(x);
    by_user[x.user] += growth_of(x);
  }
  auto much = std::max(margin_ / 2, min_blamed_bytes);
  if (auto lost = increase(free_bytes, *free_before_); 2 * total < lost) {
    // Otherwise that loss would excuse a command that runs away later.
    if (lost >= much)
      set_baseline(free_bytes, xs);
    return std::nullopt;
  }
  auto& worst = *std::ranges::max_element(
    xs, {}, [&](auto& x) { return std::pair{by_user[x.user], growth_of(x)}; });
  return by_user[worst.user] >= much ? std::optional{worst.id} : std::nullopt;
}

void disk_guard::set_baseline(uint64_t free_bytes,
                              const std::vector<command>& xs) {
  free_before_ = free_bytes;
  bytes_before_.clear();
  for (auto& x : xs)
    bytes_before_[x.id] = x.bytes;
}

} // namespace coppice
