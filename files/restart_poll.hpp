// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/restart_scan.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Finds out which restart files a command is writing. Blocks on the disk.
class restart_poll {
public:
  restart_poll(attempt_context at, proto::TaskFiles files, pid_t main_process)
    : at_(std::move(at)),
      files_(std::move(files)),
      main_process_(main_process) {}

  /// Returns the files that have changed since the last call, and those of the
  /// changed ones that are still open for writing.
  std::vector<std::string> find_busy();

  /// Returns whether a file that was not busy at the last poll has changed, and
  /// is still open for writing.
  bool has_begun_write() const;

private:
  /// Returns the files that the command has open for writing.
  std::set<std::string> open_files() const;

  attempt_context at_;

  proto::TaskFiles files_;

  pid_t main_process_;

  /// File stamps from the previous call; absent before the first.
  std::optional<file_stamps> stamps_;

  /// Result of the previous call, sorted.
  std::vector<std::string> busy_;
};

} // namespace coppice
