// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <dirent.h>
#include <sys/stat.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// Reads the names in a folder. It is several times cheaper than the iterators
/// of `std::filesystem`, which split the whole path of each entry.
class folder_listing {
public:
  /// Opens *path*, which may be relative to the open folder *above*.
  /// @param flags Further flags of `openat`.
  folder_listing(int above, const char* path, int flags = 0);

  /// Returns the next name other than "." and ".."; null at the end.
  const char* next();

  /// Returns the `errno` of a failure to open or read the folder, or else 0.
  int failure() const {
    return failure_;
  }

  /// @pre `next` has returned a name.
  int fd() const {
    return ::dirfd(list_.get());
  }

private:
  std::unique_ptr<DIR, int (*)(DIR*)> list_{nullptr, ::closedir};
  int failure_ = 0;
};

/// Lists a folder, as far as it can be read.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& dir);

/// Calls *f* with the path, `stat` and depth of each entry below *folder*,
/// parents first. Does not follow symbolic links.
void for_each_below(
  const std::filesystem::path& folder,
  const std::function<void(const std::string&, const struct stat&, int)>& f);

/// Removes a folder with all that is in it, even what a command has made
/// read-only. Logs a failure.
void remove_folder(const std::filesystem::path& folder);

/// Returns the free space on the disk of *dir*; `UINT64_MAX` if it is unknown.
uint64_t free_bytes_in(const std::filesystem::path& dir);

/// Returns the disk of *path*; 0 if it is unknown.
dev_t device_of(const std::filesystem::path& path);

} // namespace coppice
