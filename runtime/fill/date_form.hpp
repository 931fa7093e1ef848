// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace coppice {

/// A placeholder for the date or time of a run, such as `date - 1d:%Y%m%d`.
struct date_form {
  /// "date" or "time".
  std::string_view base;
  /// Calendar offset in months and days, which keeps the time of day.
  int32_t months = 0;
  int32_t days = 0;
  /// Offset in elapsed seconds, regardless of daylight saving changes.
  int64_t seconds = 0;
  /// As for `strftime`; never empty.
  std::string_view format{};
};

/// Parses the text between `{{` and `}}`, which must already be trimmed.
std::optional<date_form> parse_date_form(std::string_view text);

/// Returns whether *text* looks like a date placeholder but is invalid, such as
/// `date - 1 day` or `date:YYYYMMDD`.
bool is_mistaken_date_form(std::string_view text);

} // namespace coppice
