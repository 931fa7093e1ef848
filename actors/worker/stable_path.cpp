// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/stable_path.hpp"

#include "runtime/os/folder_walk.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <set>

namespace coppice {

namespace fs = std::filesystem;

namespace {

fs::path stable_root(const fs::path& attempts) {
  return attempts.parent_path() / "tasks";
}

/// Swaps two entries in one step, which network file systems cannot do.
bool swap_entries(const fs::path& x, const fs::path& y) {
  return ::renameat2(AT_FDCWD, x.c_str(), AT_FDCWD, y.c_str(), RENAME_EXCHANGE)
         == 0;
}

} // namespace

fs::path stable_path_of(const fs::path& folder, const task_id& task) {
  return stable_root(folder.parent_path()) / to_string(task);
}

bool move_to_stable_path(const fs::path& folder, const task_id& task) {
  auto place = stable_path_of(folder, task);
  auto target = place.lexically_relative(folder.parent_path());
  ::mkdir(place.parent_path().c_str(), 0711);
  ::chmod(place.parent_path().c_str(), 0711); // Whatever the umask is.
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
  if (place == folder)
    return;
  if (swap_entries(folder, place))
    ::unlink(place.c_str());
  else if (::unlink(folder.c_str()) == 0)
    std::ignore = ::rename(place.c_str(), folder.c_str());
  if (has_processes)
    ::mkdir(place.c_str(), 0700);
}

fs::path real_path_of(const fs::path& folder) {
  std::error_code is_no_link;
  auto target = fs::read_symlink(folder, is_no_link);
  return target.has_parent_path()
           ? stable_root(folder.parent_path()) / target.filename()
           : folder;
}

void free_stable_paths(const fs::path& attempts) {
  std::set<fs::path> used;
  for (auto& x : entries_of(attempts))
    used.insert(real_path_of(x));
  for (auto& x : entries_of(stable_root(attempts)))
    if (!used.contains(x))
      remove_folder(x);
}

} // namespace coppice
