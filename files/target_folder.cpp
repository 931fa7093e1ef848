// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/target_folder.hpp"

#include "runtime/os/files.hpp"
#include "runtime/text/printable.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

namespace coppice {

result<target_folder> target_folder::open(const std::filesystem::path& path,
                                          std::optional<file_owner> owner) {
  COPPICE_TRY(make_folders(path));
  target_folder out;
  out.path_ = path;
  out.owner_ = owner;
  out.top_ = unique_fd{::open(path.c_str(), O_DIRECTORY | O_CLOEXEC)};
  if (!out.top_)
    return out.cannot_write("");
  return out;
}

result<int> target_folder::enter(std::string_view path) {
  if (path.empty())
    return top_.get();
  if (current_ && path == current_path_)
    return current_.get();
  current_.reset();
  unique_fd dir;
  for (size_t at = 0; at < path.size();) {
    auto end = std::min(path.find('/', at), path.size());
    std::string name{path.substr(at, end - at)};
    auto above = dir ? dir.get() : top_.get();
    if (::mkdirat(above, name.c_str(), 0777) == 0 ? !give(above, name.c_str())
                                                  : errno != EEXIST)
      return cannot_write(path.substr(0, end));
    auto next
      = ::openat(above, name.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (next < 0)
      return cannot_write(path.substr(0, end));
    dir = unique_fd{next};
    at = end + 1;
  }
  current_ = std::move(dir);
  current_path_ = path;
  return current_.get();
}

bool target_folder::give(int dir, const char* name) const {
  return !owner_
         || ::fchownat(dir, name, owner_->user, owner_->group,
                       AT_SYMLINK_NOFOLLOW)
              == 0;
}

result<> target_folder::publish(const entry_place& at,
                                const std::string& path) const {
  if (give(at.dir, at.draft.c_str()) && (!make_way || make_way(at, path))
      && ::renameat(at.dir, at.draft.c_str(), at.dir, at.name.c_str()) == 0)
    return ok();
  auto why = cannot_write(path);
  ::unlinkat(at.dir, at.draft.c_str(), 0);
  return why;
}

result<> target_folder::sync() const {
  // One call for any number of files and folders.
  if (::syncfs(top_.get()) != 0)
    return cannot_write("");
  return ok();
}

error target_folder::cannot_write(std::string_view path) const {
  auto code = errno;
  auto is_in_the_way = code == ELOOP || code == ENOTDIR;
  auto is_final = is_in_the_way || code == EISDIR || code == ENOTEMPTY
                  || code == ENAMETOOLONG;
  return {is_final ? ec::invalid_argument : ec::storage_failure,
          "cannot write " + printable((path_ / path).string()) + ": "
            + (is_in_the_way
                 ? "a link or a file exists where a folder is needed"
                 : std::strerror(code))};
}

} // namespace coppice
