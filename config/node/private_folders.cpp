// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/private_folders.hpp"

#include "config/node/node_credential.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>

namespace coppice {

namespace {

/// `tls.dir` may name a folder such as /etc/coppice or /run/secrets.
bool is_tls_folder_shared(const node_config& x) {
  auto is_foreign = [](const std::filesystem::path& file) {
    auto name = file.filename().string();
    return !name.starts_with("credential.pem") && !name.starts_with("revoked")
           && !name.starts_with("managers") && !name.starts_with("invitation");
  };
  return !x.tls.dir.empty()
         && (!has_credential(x)
             || std::ranges::any_of(entries_of(x.tls.dir), is_foreign));
}

} // namespace

std::vector<std::filesystem::path> private_folders_of(const node_config& x) {
  if (is_tls_folder_shared(x))
    return {x.data.dir};
  return {x.data.dir, x.tls_folder()};
}

result<> close_folders(const node_config& x) {
  result<> out = ok();
  auto restrict_to = [&](const std::filesystem::path& path, mode_t others) {
    struct stat info{};
    if (::stat(path.c_str(), &info) == 0 && (info.st_mode & 077) != others
        && ::chmod(path.c_str(), (info.st_mode & 07700) | others) != 0 && out)
      out = file_refusal(path, "cannot be closed to other users", errno);
  };
  for (const auto& dir : private_folders_of(x))
    restrict_to(dir, 0);
  restrict_to(credential_file_of(x), 0);
  auto has_user = x.node.roles.worker && !x.worker.user.empty();
  if (has_user) // If this fails, the first command reports why.
    ::mkdir(x.work_folder().c_str(), 0700);
  restrict_to(x.work_folder(), has_user ? 011 : 0);
  return out;
}

} // namespace coppice
