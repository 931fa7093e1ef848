// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

inline constexpr size_t max_crontab_bytes = size_t{1} << 20;

struct crontab_options {
  /// First part of the names of all triggers.
  std::string product = "cron";
  /// IANA name of the machine's time zone; empty means UTC.
  std::string zone;
  /// Home folder of the owner, where commands start; empty if unknown.
  std::string home;
  /// Whether the sixth column is a user; `nullopt` to find out.
  std::optional<bool> has_users;
  /// Name of the file in comments and messages.
  std::string file;
  /// Tells this crontab from others, whatever it contains; may be empty.
  std::string source;
};

struct imported_crontab {
  /// A trigger file.
  std::string text;
  size_t triggers = 0;
  /// Number of lines that became comments, which say why.
  size_t left_out = 0;
  /// Whether the sixth column was read as a user.
  bool has_users = false;
  /// Lines that are not UTF-8, and what differs from cron.
  std::vector<std::string> warnings;
};

/// Converts a crontab into a trigger file that does the same, as Debian's cron
/// would. Each line becomes a trigger or a comment.
/// @returns `invalid_argument` if *text* is not a crontab, or too large.
result<imported_crontab> import_crontab(std::string_view text,
                                        const crontab_options& options);

} // namespace coppice
