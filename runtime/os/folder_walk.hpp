// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <vector>

namespace coppice {

/// Lists a folder, as far as it can be read.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& dir);

/// Calls *f* with the path, `stat` and depth of each entry below *folder*,
/// parents first. Does not follow symbolic links.
template <class F>
void for_each_below(const std::filesystem::path& folder, F f) {
  namespace fs = std::filesystem;
  std::error_code err;
  for (fs::recursive_directory_iterator
         i{folder, fs::directory_options::skip_permission_denied, err},
       end;
       !err && i != end; i.increment(err))
    if (struct stat info{}; ::lstat(i->path().c_str(), &info) == 0)
      f(i->path(), info, i.depth());
}

/// Removes a folder with all that is in it, even what a command has made
/// read-only. Logs a failure.
void remove_folder(const std::filesystem::path& folder);

/// Returns the free space on the disk of *dir*; `UINT64_MAX` if it is unknown.
uint64_t free_bytes_in(const std::filesystem::path& dir);

/// Returns the disk of *path*; 0 if it is unknown.
dev_t device_of(const std::filesystem::path& path);

} // namespace coppice
