// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/late_outputs.hpp"

#include "apps/launcher/process_tree.hpp"
#include "files/file_scan.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/own_thread.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// Returns whether *pid* began in the last second of the command, as it does in
/// a script that ends with `work &`. Monitors and agents begin earlier.
bool began_near_exit(pid_t pid, const proto::CommandRecord& x) {
  auto ticks = static_cast<int64_t>(start_time(pid));
  return ticks * 1'000ms / ::sysconf(_SC_CLK_TCK) + 1s > x.exited_ns() * 1ns;
}

/// Returns whether an output is missing, is among *open_files*, or has changed
/// within *period*.
bool has_unfinished_output(const proto::CommandRecord& x,
                           const std::set<std::string>& open_files,
                           std::chrono::nanoseconds period) {
  std::error_code ignored;
  auto top = std::filesystem::canonical(x.folder(), ignored);
  auto& excludes = x.leftovers().excludes();
  const scan_rules rules{.excludes = {excludes.begin(), excludes.end()},
                         .with_ctime = true};
  auto now = std::chrono::system_clock::now().time_since_epoch();
  auto is_unfinished = [&](const scanned_file& y) {
    return std::chrono::abs(now - y.stamp.changed_ns * 1ns) < period
           || open_files.contains(top / y.entry.path());
  };
  return std::ranges::any_of(x.leftovers().outputs(), [&](auto& pattern) {
    auto sources = find_sources(x.folder(), pattern, {});
    // The scan fails if a file vanishes during it.
    auto scan = scan_files(sources, rules);
    return sources.empty() || !scan
           || std::ranges::any_of(scan.value().files, is_unfinished);
  });
}

bool may_write_outputs(const proto::CommandRecord& x,
                       const std::vector<pid_t>& leftovers) {
  auto linger = static_cast<int64_t>(x.leftovers().linger_ms()) * 1ms;
  auto since_exit = read_boot_time() - x.exited_ns() * 1ns;
  auto is_new = [&](pid_t pid) { return began_near_exit(pid, x); };
  if (since_exit < 3 * linger && std::ranges::any_of(leftovers, is_new))
    return true;
  std::set<std::string> open_files;
  for (auto pid : with_descendants(leftovers))
    for (auto& path : files_written_by(pid))
      open_files.insert(std::move(path));
  // A script may open its output only briefly, and pause between two lines.
  return has_unfinished_output(
    x, open_files, std::min<std::chrono::nanoseconds>(since_exit, 5 * linger));
}

} // namespace

output_probe::finding output_probe::check(const proto::CommandRecord& x,
                                          const std::vector<pid_t>& leftovers) {
  if (!answer_) {
    answer_ = std::make_shared<std::atomic<finding>>(finding::pending);
    auto find = [to = answer_, x, leftovers] {
      *to = may_write_outputs(x, leftovers) ? finding::busy : finding::quiet;
    };
    if (!run_in_own_thread(find))
      *answer_ = finding::busy;
  }
  auto found = answer_->load();
  if (found != finding::pending)
    answer_.reset();
  return found;
}

} // namespace coppice
