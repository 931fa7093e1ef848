// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/target_folder.hpp"
#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Downloads files from an attempt's folder on its node.

namespace coppice {

struct attempt_folder {
  std::string task;
  /// Attempt number; 0 means the latest.
  uint32_t attempt = 0;
  /// Gets `not_found` for each file or folder that cannot be read, and
  /// `conflict` for each file that changes while it is fetched.
  std::vector<error> flaws{};
};

/// Lists what *pattern* selects, without chunks; see `is_selected`.
/// @param from Gets the number of the attempt.
/// @param only_outputs Lists only the outputs that a successful command should
///                     have stored.
result<manifest> list_folder(const file_access& how, attempt_folder& from,
                             std::string_view pattern, bool only_outputs);

/// Downloads the files that `list_folder` returned. Resumes an interrupted
/// download unless the file has changed. Removes unreadable files from *xs*.
result<> fetch_folder(const file_access& how, attempt_folder& from,
                      manifest& xs, target_folder& to);

} // namespace coppice
