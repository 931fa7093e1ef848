// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/folder_bounds.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// The order in which folders are removed, the first value first.
enum class worth { removed, succeeded, superseded, latest, with_outputs };

std::vector<std::pair<worth, kept_folder>>
in_removal_order(std::vector<kept_folder> xs) {
  std::ranges::sort(xs, std::ranges::greater{}, &kept_folder::key);
  std::set<task_id> seen;
  std::set<task_id> seen_with_outputs;
  std::vector<std::pair<worth, kept_folder>> out;
  out.reserve(xs.size());
  for (auto& x : xs) {
    auto rank
      = seen.insert(x.key.task).second ? worth::latest : worth::superseded;
    if (x.has_outputs && seen_with_outputs.insert(x.key.task).second)
      rank = worth::with_outputs;
    out.emplace_back(x.has_succeeded ? worth::succeeded : rank, x);
  }
  std::ranges::sort(out, {}, [](auto& x) {
    return std::tuple{x.first, x.second.ended_ms, x.second.key};
  });
  return out;
}

/// Applies the limits to the folders, one limit after the other.
class folder_pruning {
public:
  using ranked_folder = std::pair<worth, kept_folder>;

  folder_pruning(std::vector<kept_folder> xs, const folder_bounds& bounds,
                 disk_capacity disk, std::vector<attempt_key>& removed)
    : all_(in_removal_order(std::move(xs))),
      bounds_(bounds),
      disk_(std::move(disk)),
      removed_(removed) {
    // nop
  }

  void limit_total_size() {
    auto queue = queue_of(is_plain);
    auto latest = std::find_if(all_.rbegin(), all_.rend(), is_plain);
    auto bytes = plain_bytes();
    while (auto* x = bytes > bounds_.max_bytes || bounds_.max_bytes == 0
                       ? queue.pop()
                       : nullptr) {
      bytes -= x->second.bytes;
      if (x != &*latest || x->second.has_succeeded || bounds_.max_bytes == 0)
        remove(*x);
    }
  }

  void limit_count() {
    eviction_queue<ranked_folder> queue;
    size_t count = 0;
    for (auto& x : all_)
      if (!is_removed(x)) {
        queue.add(x.second.user, x, 1);
        ++count;
      }
    for (; count > bounds_.max_count; --count)
      remove(*queue.pop());
  }

  /// Nobody pays for a larger user whose files cannot be removed.
  void free_disk_space() {
    if (disk_.is_recovering)
      return;
    auto queue = queue_of([](const ranked_folder&) { return true; });
    for (auto& [user, bytes] : disk_.running)
      queue.charge(user, bytes);
    while (disk_.free_bytes < target_free_bytes(bounds_, disk_)) {
      auto* x = queue.pop();
      if (!x || (!is_plain(*x) && disk_.free_bytes >= bounds_.reserve_bytes))
        return;
      remove(*x);
    }
  }

  void make_room_for_inputs() {
    auto needed = bounds_.reserve_bytes + bounds_.wanted_bytes;
    if (bounds_.wanted_bytes == 0 || disk_.free_bytes + plain_bytes() < needed)
      return;
    for (auto queue = queue_of(is_plain); disk_.free_bytes < needed;)
      remove(*queue.pop());
  }

private:
  static bool is_plain(const ranked_folder& x) {
    return x.first != worth::with_outputs && !is_removed(x);
  }

  static bool is_removed(const ranked_folder& x) {
    return x.first == worth::removed;
  }

  eviction_queue<ranked_folder>
  queue_of(bool (*is_wanted)(const ranked_folder&)) {
    eviction_queue<ranked_folder> out;
    for (auto& x : all_)
      if (!is_removed(x) && is_wanted(x))
        out.add(x.second.user, x, x.second.bytes);
    return out;
  }

  uint64_t plain_bytes() const {
    uint64_t out = 0;
    for (auto& x : all_)
      out += is_plain(x) ? x.second.bytes : 0;
    return out;
  }

  void remove(ranked_folder& x) {
    x.first = worth::removed;
    removed_.push_back(x.second.key);
    disk_.free_bytes += x.second.bytes;
  }

  std::vector<ranked_folder> all_;
  const folder_bounds& bounds_;
  disk_capacity disk_;
  std::vector<attempt_key>& removed_;
};

} // namespace

uint64_t target_free_bytes(const folder_bounds& bounds,
                           const disk_capacity& disk) {
  return std::max(bounds.reserve_bytes,
                  std::min(disk.size_bytes / 10, uint64_t{10} << 30));
}

std::vector<attempt_key> folders_to_remove(std::vector<kept_folder> xs,
                                           const folder_bounds& bounds,
                                           disk_capacity disk, int64_t now_ms) {
  std::vector<attempt_key> out;
  std::erase_if(xs, [&](auto& x) {
    if (now_ms - x.ended_ms <= bounds.keep.count())
      return false;
    out.push_back(x.key);
    disk.free_bytes += x.bytes;
    return true;
  });
  constexpr int64_t unsaved_work_ms = 3'600'000;
  for (auto& x : xs)
    x.has_outputs
      |= x.has_unsaved_work && now_ms - x.ended_ms < unsaved_work_ms;
  folder_pruning pruning{std::move(xs), bounds, std::move(disk), out};
  pruning.limit_total_size();
  pruning.limit_count();
  pruning.free_disk_space();
  pruning.make_room_for_inputs();
  return out;
}

} // namespace coppice
