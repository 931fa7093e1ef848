// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/stable_path.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <set>
#include <string_view>

namespace coppice {

namespace fs = std::filesystem;

namespace {

// Each command takes these paths, so they are strings: `fs::path` is slow.

/// The start of a link from the folder "attempts" to a stable path.
constexpr std::string_view stable_link_prefix = "../tasks/";

/// Returns the path that a *link* in place of *folder* leads to.
std::string stable_target(std::string_view folder, std::string_view link) {
  auto shard = folder.substr(0, folder.rfind('/', folder.rfind('/') - 1) + 1);
  return std::string{shard}.append(link.substr(link.find('/') + 1));
}

std::string stable_link(const task_id& task) {
  return std::string{stable_link_prefix} + to_string(task);
}

/// Swaps two entries in one step, which network file systems cannot do.
bool swap_entries(const std::string& x, const std::string& y) {
  return ::renameat2(AT_FDCWD, x.c_str(), AT_FDCWD, y.c_str(), RENAME_EXCHANGE)
         == 0;
}

} // namespace

fs::path stable_path_of(const fs::path& folder, const task_id& task) {
  return stable_target(folder.native(), stable_link(task));
}

bool move_to_stable_path(const fs::path& folder, const task_id& task) {
  auto target = stable_link(task);
  auto place = stable_target(folder.native(), target);
  if (::symlink(target.c_str(), folder.c_str()) == 0) {
    if (::mkdir(place.c_str(), 0777) == 0)
      return true;
    ::unlink(folder.c_str());
  }
  if (!make_folders(folder))
    return false;
  auto root = place.substr(0, place.rfind('/'));
  ::mkdir(root.c_str(), 0711);
  ::chmod(root.c_str(), 0711); // Whatever the umask is.
  if (::symlink(target.c_str(), place.c_str()) != 0)
    return false;
  if (swap_entries(folder, place))
    return true;
  if (::unlink(place.c_str()) != 0
      || ::rename(folder.c_str(), place.c_str()) != 0)
    return false;
  if (::symlink(target.c_str(), folder.c_str()) == 0)
    return true;
  std::ignore = ::rename(place.c_str(), folder.c_str());
  return false;
}

void leave_stable_path(const fs::path& folder, bool has_processes) {
  auto place = real_path_of(folder);
  if (place == folder.native())
    return;
  if (::rmdir(place.c_str()) == 0)
    ::unlink(folder.c_str());
  else if (swap_entries(folder, place))
    ::unlink(place.c_str());
  else if (::unlink(folder.c_str()) == 0)
    std::ignore = ::rename(place.c_str(), folder.c_str());
  if (has_processes)
    ::mkdir(place.c_str(), 0700);
}

std::string real_path_of(const fs::path& folder) {
  std::array<char, 128> buffer{};
  auto size = ::readlink(folder.c_str(), buffer.data(), buffer.size());
  const std::string_view link{buffer.data(),
                              static_cast<size_t>(std::max<ssize_t>(size, 0))};
  return link.starts_with(stable_link_prefix)
           ? stable_target(folder.native(), link)
           : folder.native();
}

void free_stable_paths(const fs::path& attempts) {
  std::set<fs::path> used;
  for (auto& x : entries_of(attempts))
    used.insert(real_path_of(x));
  for (auto& x : entries_of(attempts.parent_path() / "tasks"))
    if (!used.contains(x))
      remove_folder(x);
}

} // namespace coppice
