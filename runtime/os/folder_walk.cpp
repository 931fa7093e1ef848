// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/folder_walk.hpp"

#include "runtime/os/log.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>
#include <utility>

namespace coppice {

folder_listing::folder_listing(int above, const char* path, int flags) {
  auto fd = ::openat(above, path, O_DIRECTORY | O_CLOEXEC | flags);
  list_.reset(fd < 0 ? nullptr : ::fdopendir(fd));
  failure_ = list_ ? 0 : errno;
  if (!list_ && fd >= 0)
    ::close(fd);
}

const char* folder_listing::next() {
  while (failure_ == 0) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this list.
    auto* x = ::readdir(list_.get());
    if (!x) {
      failure_ = errno;
      break;
    }
    if (const std::string_view name = x->d_name; name != "." && name != "..")
      return x->d_name;
  }
  return nullptr;
}

void for_each_below(
  const std::filesystem::path& folder,
  const std::function<void(const std::string&, const struct stat&, int)>& f) {
  auto path = (folder / "").string();
  // The open folders, each with the length of its path.
  std::vector<std::pair<folder_listing, size_t>> open;
  open.emplace_back(folder_listing{AT_FDCWD, folder.c_str()}, path.size());
  while (!open.empty()) {
    auto& [list, length] = open.back();
    auto* name = list.next();
    struct stat info{};
    if (!name) {
      open.pop_back();
    } else if (::fstatat(list.fd(), name, &info, AT_SYMLINK_NOFOLLOW) == 0) {
      path.replace(length, path.npos, name);
      f(path, info, static_cast<int>(open.size()) - 1);
      if (S_ISDIR(info.st_mode))
        open.emplace_back(folder_listing{list.fd(), name, O_NOFOLLOW},
                          (path += '/').size());
    }
  }
}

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
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0 ? info.st_dev : 0;
}

uint64_t free_bytes_in(const std::filesystem::path& dir) {
  std::error_code ignored;
  auto disk = std::filesystem::space(dir, ignored);
  // Some file systems have no size.
  return disk.capacity == 0 ? UINT64_MAX : disk.available;
}

} // namespace coppice
