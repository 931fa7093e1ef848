// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>

namespace coppice {

/// Limits for the output that is kept of one command.
struct output_limits {
  /// Disk space that it may take.
  uint64_t most_bytes = uint64_t{1} << 30;
  /// Free disk space below which `scarce_bytes` applies.
  uint64_t reserve_bytes = 0;
  /// Disk space that it may take while the disk is nearly full.
  uint64_t scarce_bytes = uint64_t{16} << 20;
};

/// Keeps a file within its limits while a command appends to it: replaces the
/// middle with a hole, so that all other offsets stay the same.
class output_guard {
public:
  output_guard(std::filesystem::path file, const output_limits& limits);

  /// Checks the file, and cuts it if it is too large.
  /// @returns the time until the next check: short while the file grows fast.
  std::chrono::milliseconds look();

private:
  std::filesystem::path file_;

  output_limits limits_;

  uint64_t last_size_ = 0;

  std::chrono::milliseconds pause_;
};

/// A range of a file that was not cut out.
struct kept_part {
  uint64_t from = 0;
  uint64_t to = 0;
};

/// Returns the first range of *fd* at or after *offset* that was not cut out;
/// an empty one at the end of the file.
kept_part find_kept(int fd, uint64_t offset);

} // namespace coppice
