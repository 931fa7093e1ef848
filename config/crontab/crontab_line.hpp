// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// One line of a crontab, parsed as Debian's cron does. Refers to the text it
/// was read from.
struct crontab_line {
  enum class kind : uint8_t { blank, comment, variable, entry, unknown };

  kind what = kind::blank;
  /// The whole line, without blanks around it.
  std::string_view text;
  /// Name and value of a variable.
  std::string_view name;
  std::string_view value;
  /// Schedule of an entry, with one space between the fields.
  std::string schedule;
  /// Command of an entry, with the user in front if there is a column for
  /// users.
  std::string_view command;
  /// Why it is unknown, or why an entry cannot be used, as a clause.
  std::string why;
};

/// A command and who runs it.
struct user_command {
  std::string_view user;
  std::string_view command;
};

/// Parses a line.
crontab_line read_crontab_line(std::string_view text);

/// Splits a command that has its user in front.
user_command split_user(std::string_view text);

/// Returns whether *x* may be the name of an account.
bool is_user_name(std::string_view x);

/// Returns whether the entries have a column for users, as in /etc/crontab and
/// /etc/cron.d. Nothing in a file says so: only its name may, or well-known
/// accounts in that place.
bool has_user_column(const std::vector<crontab_line>& lines,
                     std::string_view file);

} // namespace coppice
