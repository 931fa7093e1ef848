// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/restart_scan.hpp"

#include <optional>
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

private:
  attempt_context at_;

  proto::TaskFiles files_;

  pid_t main_process_;

  /// File stamps from the previous call; absent before the first.
  std::optional<file_stamps> stamps_;

  /// Result of the previous call, sorted.
  std::vector<std::string> busy_;
};

} // namespace coppice
