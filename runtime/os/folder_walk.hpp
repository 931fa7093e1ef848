// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <vector>

namespace coppice {

/// Lists a folder, as far as it can be read.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& dir);

/// Calls *f* with each entry below *folder* before it enters that, and with its
/// depth. Follows no link.
template <class F>
void for_each_below(const std::filesystem::path& folder, F f) {
  namespace fs = std::filesystem;
  std::error_code err;
  for (fs::recursive_directory_iterator
         i{folder, fs::directory_options::skip_permission_denied, err},
       end;
       !err && i != end; i.increment(err))
    if (struct stat facts{}; ::lstat(i->path().c_str(), &facts) == 0)
      f(i->path(), facts, i.depth());
}

/// Removes a folder with all that is in it, even what a command has made
/// read-only. Logs a failure.
void remove_folder(const std::filesystem::path& folder);

/// Returns the room on the disk of *dir*; the largest number if that is not
/// known.
uint64_t free_bytes_in(const std::filesystem::path& dir);

} // namespace coppice
