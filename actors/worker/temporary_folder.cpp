// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/temporary_folder.hpp"

#include "runtime/os/folder_walk.hpp"
#include "runtime/stable_hash.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace coppice {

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

} // namespace coppice
