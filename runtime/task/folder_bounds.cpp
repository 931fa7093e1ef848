// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/folder_bounds.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr std::chrono::milliseconds keep_successes = std::chrono::hours{24};

/// Returns the free space that running commands should have.
uint64_t target_free_bytes(const folder_bounds& bounds,
                           const disk_capacity& disk) {
  return std::max(bounds.reserve_bytes,
                  std::min(disk.size_bytes / 10, uint64_t{10} << 30));
}

/// The order in which folders are removed, the first value first.
enum class worth { succeeded, superseded, latest, with_outputs };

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

} // namespace

std::vector<attempt_key> folders_to_remove(std::vector<kept_folder> xs,
                                           const folder_bounds& bounds,
                                           disk_capacity disk, int64_t now_ms) {
  std::vector<attempt_key> out;
  auto remove_if = [&](const kept_folder& x, bool must_go) {
    if (must_go) {
      out.push_back(x.key);
      disk.free_bytes += x.bytes;
    }
    return must_go;
  };
  std::erase_if(xs, [&](auto& x) {
    auto keep
      = x.has_succeeded ? std::min(bounds.keep, keep_successes) : bounds.keep;
    return remove_if(x, now_ms - x.ended_ms > keep.count());
  });
  constexpr int64_t unsaved_work_ms = 3'600'000;
  for (auto& x : xs)
    x.has_outputs
      |= x.has_unsaved_work && now_ms - x.ended_ms < unsaved_work_ms;
  auto all = in_removal_order(std::move(xs));
  auto count = all.size();
  size_t plain = 0;
  uint64_t bytes = 0;
  for (auto& [rank, x] : all)
    if (rank != worth::with_outputs) {
      ++plain;
      bytes += x.bytes;
    }
  auto wanted_free = target_free_bytes(bounds, disk);
  if (auto needed = bounds.reserve_bytes + bounds.wanted_bytes;
      disk.free_bytes + bytes >= needed)
    wanted_free = std::max(wanted_free, needed);
  for (auto& [rank, x] : all) {
    auto needs_space
      = rank == worth::with_outputs
          ? disk.free_bytes < bounds.reserve_bytes
          : disk.free_bytes < wanted_free || bounds.max_bytes == 0
              || (bytes > bounds.max_bytes && (plain > 1 || x.has_succeeded));
    if (!remove_if(x, needs_space || count > bounds.max_count))
      break;
    --count;
    if (rank != worth::with_outputs) {
      --plain;
      bytes -= x.bytes;
    }
  }
  return out;
}

} // namespace coppice
