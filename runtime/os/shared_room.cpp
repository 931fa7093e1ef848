// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/shared_room.hpp"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

namespace fs = std::filesystem;

namespace {

/// Returns the number in a file; `nullopt` if it says "max" or does not exist.
std::optional<uint64_t> only_number_in(const fs::path& file) {
  std::ifstream in{file};
  uint64_t x = 0;
  return in >> x ? std::optional{x} : std::nullopt;
}

/// Applies a limit to *x*, of which *taken* is in use.
void confine(shared_room& x, uint64_t limit, uint64_t taken) {
  auto available = limit - std::min(limit, taken);
  x.available = x.limit == 0 ? available : std::min(x.available, available);
  x.limit = x.limit == 0 ? limit : std::min(x.limit, limit);
}

} // namespace

std::optional<uint64_t> number_in(const fs::path& file,
                                  std::string_view label) {
  std::ifstream in{file};
  for (std::string word; in >> word;)
    if (uint64_t x = 0; word == label && in >> x)
      return x;
  return std::nullopt;
}

std::vector<fs::path> control_groups(std::istream& membership) {
  std::vector<fs::path> out;
  // Each line is "ID:CONTROLLERS:/GROUP"; version 2 has no controllers.
  for (std::string line; std::getline(membership, line);) {
    auto first = line.find(':');
    auto second = first == line.npos ? first : line.find(':', first + 1);
    if (second == line.npos)
      continue;
    auto controllers = line.substr(first + 1, second - first - 1);
    if (!controllers.empty() && controllers != "memory" && controllers != "pids"
        && controllers != "cpu" && controllers != "cpu,cpuacct")
      continue;
    auto root = fs::path{"/sys/fs/cgroup"};
    if (!controllers.empty())
      root /= controllers;
    auto group = fs::path{line.substr(second + 1)}.lexically_normal();
    for (; group.has_relative_path(); group = group.parent_path())
      out.push_back(root / group.relative_path());
    // In a container, this is not the real root, and has limits, too.
    out.push_back(root);
  }
  return out;
}

std::vector<fs::path> control_groups() {
  std::ifstream in{"/proc/self/cgroup"};
  return control_groups(in);
}

shared_room memory_room(const std::vector<fs::path>& groups) {
  auto pages = static_cast<uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES)));
  shared_room out;
  out.limit = pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  auto free_kib = number_in("/proc/meminfo", "MemAvailable:");
  out.available = free_kib ? *free_kib * 1'024 : out.limit;
  std::error_code ignored;
  for (auto& group : groups) {
    auto is_old = fs::exists(group / "memory.limit_in_bytes", ignored);
    auto limit = only_number_in(
      group / (is_old ? "memory.limit_in_bytes" : "memory.max"));
    if (!limit)
      continue;
    auto taken
      = only_number_in(group
                       / (is_old ? "memory.usage_in_bytes" : "memory.current"))
          .value_or(0);
    auto stat = group / "memory.stat";
    // In version 1, fields without "total" leave out the groups below.
    auto files
      = number_in(stat, is_old ? "total_active_file" : "active_file")
          .value_or(0)
        + number_in(stat, is_old ? "total_inactive_file" : "inactive_file")
            .value_or(0);
    confine(out, *limit, taken - std::min(taken, files));
  }
  return out;
}

shared_room threads_room(const std::vector<fs::path>& groups) {
  shared_room out;
  for (auto& group : groups)
    if (auto limit = only_number_in(group / "pids.max"))
      confine(out, *limit, only_number_in(group / "pids.current").value_or(0));
  return out;
}

uint32_t usable_processors(const std::vector<fs::path>& groups) {
  std::array<cpu_set_t, 8> allowed{};
  int64_t count = ::sched_getaffinity(0, sizeof(allowed), allowed.data()) == 0
                    ? CPU_COUNT_S(sizeof(allowed), allowed.data())
                    : ::sysconf(_SC_NPROCESSORS_ONLN);
  for (auto& group : groups) {
    int64_t quota = 0;
    int64_t period = 0;
    std::ifstream{group / "cpu.max"} >> quota >> period;
    std::ifstream{group / "cpu.cfs_quota_us"} >> quota;
    std::ifstream{group / "cpu.cfs_period_us"} >> period;
    if (quota > 0 && period > 0)
      count = std::min(count, (quota + period - 1) / period);
  }
  return static_cast<uint32_t>(std::max<int64_t>(count, 1));
}

} // namespace coppice
