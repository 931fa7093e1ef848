// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_source.hpp"

#include <system_error>

namespace coppice {

std::string crontab_source(const std::filesystem::path& file,
                           const std::string& reader) {
  namespace fs = std::filesystem;
  std::error_code failed;
  auto path = fs::absolute(file == "-" ? "/dev/stdin" : file, failed)
                .lexically_normal();
  // Other symlinks are not resolved: their target may change with each edit.
  if (path == "/dev/stdin" || path.parent_path() == "/dev/fd")
    path = fs::canonical(path, failed);
  return reader + ':'
         + (fs::is_regular_file(path, failed) ? path.string() : "crontab");
}

} // namespace coppice
