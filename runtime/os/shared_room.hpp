// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <filesystem>
#include <istream>
#include <optional>
#include <string_view>
#include <vector>

// Resources that the processes of a machine or control group share.

namespace coppice {

/// Amount of something that all processes share.
struct shared_room {
  /// 0 if unknown or unlimited.
  uint64_t limit = 0;
  /// The unused part.
  uint64_t available = 0;
};

/// Returns the number after *label* in a file with one label per line.
std::optional<uint64_t> number_in(const std::filesystem::path& file,
                                  std::string_view label);

/// Returns the folders of the control groups that this process is in, from its
/// own up to the root: the limits of all of them apply. In version 1, memory,
/// threads and processors have different groups.
/// @param membership Contents of /proc/self/cgroup.
std::vector<std::filesystem::path> control_groups(std::istream& membership);

/// Returns the control groups of this process.
std::vector<std::filesystem::path> control_groups();

/// Returns the memory of this machine, or of one of *groups* if that may have
/// less. Pages of files count as available.
shared_room memory_room(const std::vector<std::filesystem::path>& groups);

/// Returns how many threads the processes of *groups* may have together.
shared_room threads_room(const std::vector<std::filesystem::path>& groups);

/// Returns how many processors this process can keep busy: those that it may
/// run on, or fewer if one of *groups* limits its time. At least 1.
uint32_t usable_processors(const std::vector<std::filesystem::path>& groups);

} // namespace coppice
