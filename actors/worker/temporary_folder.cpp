// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/temporary_folder.hpp"

#include "runtime/os/folder_walk.hpp"
#include "runtime/stable_hash.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

namespace coppice {

namespace {

constexpr int max_spares = 32;

enum class direction : uint8_t { to_spares, from_spares };

/// Moves a temporary folder to or from the spare ones. This fails if the work
/// folder is on another file system.
bool move_spare(const std::filesystem::path& folder, direction way) {
  auto spares = folder.parent_path().replace_filename("spare-tmp/").string();
  auto path = temporary_folder_of(folder).string();
  auto takes = way == direction::from_spares;
  if (!takes)
    ::mkdir(spares.c_str(), 0700);
  for (auto i = 0; i < max_spares; ++i) {
    auto spare = spares + std::to_string(i);
    if (::renameat2(AT_FDCWD, (takes ? spare : path).c_str(), AT_FDCWD,
                    (takes ? path : spare).c_str(), RENAME_NOREPLACE)
        == 0)
      return true;
    if (errno != (takes ? ENOENT : EEXIST))
      break;
  }
  return false;
}

/// Returns whether *path* is an empty, private folder of the node's user.
bool is_reusable(const std::filesystem::path& path) {
  struct stat x {};
  std::error_code ignored;
  return ::lstat(path.c_str(), &x) == 0 && x.st_mode == (S_IFDIR | 0700)
         && x.st_uid == ::geteuid() && std::filesystem::is_empty(path, ignored);
}

} // namespace

std::filesystem::path temporary_folder_of(const std::filesystem::path& folder) {
  static const std::string parent = [] {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): a node sets no variables.
    auto* x = std::getenv("TMPDIR");
    return std::filesystem::path{x && *x == '/' ? x : "/tmp"} / "";
  }();
  return fmt::format("{}coppice.{:012x}", parent,
                     stable_hash(folder.native()) & 0xffff'ffff'ffff);
}

bool make_temporary_folder(const std::filesystem::path& folder,
                           const proto::CommandUser* user) {
  auto path = temporary_folder_of(folder);
  // Cleaners of /tmp remove folders whose times are old.
  if (!user && move_spare(folder, direction::from_spares))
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
  if (!is_reusable(temporary_folder_of(folder))
      || !move_spare(folder, direction::to_spares))
    remove_temporary_folder(folder);
}

} // namespace coppice
