// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Finds the command that is filling a disk. When space is short, it compares
/// what the commands have added with what the disk has lost since it last had
/// enough. Does no I/O.
class disk_guard {
public:
  struct command {
    uint64_t id = 0;
    /// See `disk_user_of`.
    std::string user;
    /// Disk space that its files take now.
    uint64_t bytes = 0;
    /// Disk space that they took at its start, such as that of its inputs.
    uint64_t placed_bytes = 0;
  };

  /// @param reserve_bytes The option `storage.reserve`.
  explicit disk_guard(uint64_t reserve_bytes = 0);

  /// Returns the free space below which it is short: a little above the
  /// reserve, so that a manager does not have to refuse work.
  uint64_t min_free_bytes() const {
    return reserve_ + margin_;
  }

  /// Returns how far `min_free_bytes` is above the reserve.
  uint64_t margin_bytes() const {
    return margin_;
  }

  /// Records the free space at a time when no command runs.
  void reset(uint64_t free_bytes);

  /// Takes a measurement of all running commands.
  /// @returns The one to stop: the fastest growing command of the fastest
  ///          growing user. None if there is enough space, if the commands have
  ///          written little, or if something else has taken most of it.
  std::optional<uint64_t> find_culprit(uint64_t free_bytes,
                                       const std::vector<command>& xs);

private:
  void set_baseline(uint64_t free_bytes, const std::vector<command>& xs);

  uint64_t reserve_;

  uint64_t margin_;

  /// The measurement with which later ones are compared.
  std::optional<uint64_t> free_before_;
  std::map<uint64_t, uint64_t> bytes_before_;
};

} // namespace coppice
