// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/space_plan.hpp"

#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

uint64_t bytes_above(uint64_t bytes, uint64_t limit) {
  return bytes - std::min(bytes, limit);
}

/// Returns by how much *used* must shrink to fill at most half of *limit*, and
/// to leave space for an upload of *wanted* bytes, if that can ever fit.
uint64_t excess_bytes(uint64_t used, uint64_t limit, uint64_t wanted) {
  return bytes_above(
    used, wanted > limit ? limit / 2 : std::min(limit / 2, limit - wanted));
}

/// A product that can free space.
struct space_holder {
  uint64_t used = 0;
  uint64_t removable = 0;
  /// Null for a product of another shard.
  removal_quota* quota = nullptr;

  /// Returns what it frees if all products shrink to *level*.
  uint64_t above(uint64_t level) const {
    return std::min(bytes_above(std::max(used, removable), level), removable);
  }
};

/// Returns the highest level at which *xs* free *excess* together; 0 if they
/// cannot.
uint64_t level_that_frees(const std::vector<space_holder>& xs,
                          uint64_t excess) {
  uint64_t level = 0;
  for (auto bit = uint64_t{1} << 62; bit > 0; bit /= 2) {
    uint64_t sum = 0;
    for (auto& x : xs)
      sum += x.above(level + bit);
    if (sum >= excess)
      level += bit;
  }
  return level;
}

} // namespace

std::map<uint32_t, removal_quota>
space_to_free(const table_view& view, const store_usage_info& store,
              const std::map<uint32_t, task_space>& kept,
              const limits_by_product& limits, int64_t now_ms) {
  auto& [head, policy] = store;
  auto used = head.own_bytes() + (policy.bucket ? head.bucket_bytes() : 0);
  auto limit
    = policy.bucket ? policy.bucket_budget_bytes : policy.max_own_bytes;
  // The leaders of other shards free their part, unless space is urgent.
  auto relies_on_others = used < limit / 4 * 3 && !head.has_wanted();
  std::vector<space_holder> holders;
  std::map<uint32_t, uint64_t> usage;
  for (auto& x : head.products())
    if (auto number = find_product(view, x.name()))
      usage[*number] = x.bytes();
    else if (relies_on_others)
      holders.push_back({x.bytes(), x.bytes()});
  auto freed = get_freed_files(view);
  for (auto& x : freed.items())
    if (x.until_ms() > now_ms) {
      usage[x.product()] = bytes_above(usage[x.product()], x.bytes());
      used = bytes_above(used, x.bytes());
    }
  std::map<uint32_t, removal_quota> out;
  auto waiting = find_product(view, head.wanted().name());
  uint64_t rows = 0;
  uint64_t for_caps = 0;
  for (auto& [product, space] : kept) {
    auto& quota = out[product];
    // Too high an estimate only delays the removal of further tasks.
    quota.input_bytes
      = bytes_above(usage[product], space.file_bytes) / space.tasks;
    auto removable = space.total(quota.input_bytes);
    if (auto own = limits.find(product);
        own != limits.end() && own->second.has_max_file_bytes())
      quota.bytes = std::min(
        removable,
        excess_bytes(usage[product], own->second.max_file_bytes(),
                     waiting == product ? head.wanted().bytes() : 0));
    holders.push_back(
      {bytes_above(usage[product] + space.row_bytes, quota.bytes),
       removable - quota.bytes, &quota});
    rows += space.row_bytes;
    for_caps += quota.bytes;
  }
  auto excess = bytes_above(
    std::max(excess_bytes(used + rows, limit, head.wanted().bytes()),
             excess_bytes(rows, policy.max_own_bytes, 0)),
    for_caps);
  auto level = level_that_frees(holders, excess);
  for (auto& x : holders)
    if (x.quota)
      x.quota->bytes += x.above(level);
  std::erase_if(out, [](auto& x) { return x.second.bytes == 0; });
  return out;
}

proto::FreedFiles add_freed(proto::FreedFiles known,
                            const std::map<uint32_t, uint64_t>& freed,
                            std::chrono::milliseconds grace, int64_t now_ms) {
  // The collector needs the grace period and two of its rounds. Rounding lets
  // items merge.
  auto step_ms = grace.count() / 8 + 1;
  auto until_ms = ((now_ms + 1'000) / step_ms + 13) * step_ms;
  auto rest = freed;
  proto::FreedFiles out;
  for (auto& x : *known.mutable_items()) {
    if (auto more = rest.find(x.product());
        more != rest.end() && x.until_ms() == until_ms)
      x.set_bytes(x.bytes() + rest.extract(more).mapped());
    if (x.until_ms() > now_ms)
      *out.add_items() = x;
  }
  for (auto [product, bytes] : rest) {
    auto& x = *out.add_items();
    x.set_product(product);
    x.set_bytes(bytes);
    x.set_until_ms(until_ms);
  }
  return out;
}

} // namespace coppice
