// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/temporary_folder.hpp"

#include "runtime/os/folder_walk.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/stable_hash.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <vector>

namespace coppice {

namespace {

/// Empty folders that wait in the work folder for later commands. There are
/// none if that is on another file system. Both functions return whether they
/// worked.
class spare_folders {
public:
  static spare_folders& instance() {
    static spare_folders out;
    return out;
  }

  bool put(const std::string& from, const std::string& dir) {
    constexpr size_t max_spares = 64;
    const std::lock_guard guard{lock_};
    auto to = dir + '/' + std::to_string(paths_.size());
    // This replaces a spare of an earlier incarnation.
    auto move = [&] { return ::rename(from.c_str(), to.c_str()) == 0; };
    auto is_moved = paths_.size() < max_spares
                    && (move() || (::mkdir(dir.c_str(), 0700) == 0 && move()));
    if (is_moved)
      paths_.push_back(std::move(to));
    return is_moved;
  }

  bool take(const std::string& to) {
    const std::lock_guard guard{lock_};
    if (paths_.empty())
      return false;
    auto from = std::move(paths_.back());
    paths_.pop_back();
    return ::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(),
                       RENAME_NOREPLACE)
           == 0;
  }

private:
  std::mutex lock_;
  std::vector<std::string> paths_;
};

/// Returns whether *path* is an empty, private folder of the node's user.
bool is_reusable(const std::string& path) {
  const unique_fd folder{
    ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  struct stat x{};
  if (!folder || ::fstat(folder.get(), &x) != 0 || x.st_mode != (S_IFDIR | 0700)
      || x.st_uid != ::geteuid())
    return false;
  // `std::filesystem::is_empty` takes eight system calls.
  constexpr ssize_t size_of_dot_entries = 48;
  std::array<char, 1'024> entries{};
  return ::getdents64(folder.get(), entries.data(), entries.size())
         == size_of_dot_entries;
}

/// Returns `temporary_folder_of` as a string, which is much cheaper.
std::string temporary_name_of(const std::filesystem::path& folder) {
  return fmt::format("{}coppice.{:012x}", temporary_folders_root().native(),
                     stable_hash(folder.native()) & 0xffff'ffff'ffff);
}

} // namespace

const std::filesystem::path& temporary_folders_root() {
  static const std::filesystem::path root = [] {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): a node sets no variables.
    auto* x = std::getenv("TMPDIR");
    return std::filesystem::path{x && *x == '/' ? x : "/tmp"} / "";
  }();
  return root;
}

std::filesystem::path temporary_folder_of(const std::filesystem::path& folder) {
  return temporary_name_of(folder);
}

bool make_temporary_folder(const std::filesystem::path& folder,
                           const proto::CommandUser* user) {
  auto path = temporary_name_of(folder);
  // Cleaners of /tmp remove folders whose times are old.
  if (!user && spare_folders::instance().take(path))
    return ::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0;
  auto is_new = ::mkdir(path.c_str(), 0700) == 0;
  // An existing folder is never used, because anybody could have made it.
  if (!is_new && errno == EEXIST) {
    remove_temporary_folder(folder);
    is_new = ::mkdir(path.c_str(), 0700) == 0;
  }
  return is_new
         && (!user || ::lchown(path.c_str(), user->uid(), user->gid()) == 0);
}

void remove_temporary_folder(const std::filesystem::path& folder) {
  auto path = temporary_folder_of(folder);
  // Most are empty. Anything but a folder is not ours.
  if (::rmdir(path.c_str()) != 0 && (errno == ENOTEMPTY || errno == EEXIST))
    remove_folder(path);
}

void recycle_temporary_folder(const std::filesystem::path& folder) {
  auto& name = folder.native();
  auto shard = name.substr(0, name.rfind('/', name.rfind('/') - 1) + 1);
  if (auto path = temporary_name_of(folder);
      !is_reusable(path)
      || !spare_folders::instance().put(path, shard + "spare-tmp"))
    remove_temporary_folder(folder);
}

} // namespace coppice
