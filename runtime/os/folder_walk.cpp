// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/folder_walk.hpp"

#include "runtime/os/log.hpp"

#include <unistd.h>

namespace coppice {

std::vector<std::filesystem::path>
entries_of(const std::filesystem::path& dir) {
  std::vector<std::filesystem::path> out;
  std::error_code err;
  for (std::filesystem::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    out.push_back(i->path());
  return out;
}

void remove_folder(const std::filesystem::path& folder) {
  std::error_code err;
  std::filesystem::remove_all(folder, err);
  if (err == std::errc::permission_denied && ::geteuid() != 0) {
    ::chmod(folder.c_str(), 0700);
    for_each_below(folder, [](auto& path, auto& info, int) {
      if (S_ISDIR(info.st_mode))
        ::chmod(path.c_str(), 0700);
    });
    std::filesystem::remove_all(folder, err);
  }
  if (err)
    log::warn("cannot remove {}: {}", folder.string(), err.message());
}

dev_t device_of(const std::filesystem::path& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 ? info.st_dev : 0;
}

uint64_t free_bytes_in(const std::filesystem::path& dir) {
  std::error_code ignored;
  auto disk = std::filesystem::space(dir, ignored);
  // Some file systems have no size.
  return disk.capacity == 0 ? UINT64_MAX : disk.available;
}

} // namespace coppice
