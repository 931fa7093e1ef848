// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// A date, and maybe a time, as written by a user.
struct date_time {
  /// Seconds since 1970-01-01T00:00 of this clock, had it never been changed.
  int64_t local = 0;
  /// Seconds east of UTC, if given.
  std::optional<int64_t> offset;
  /// Whether a time was given, and not only a date.
  bool has_time = false;
  /// Whether the time lies between *local* and the next second.
  bool has_fraction = false;
};

/// How a fraction becomes a whole second. A start is rounded up, so that it is
/// never early.
enum class rounding : uint8_t { up, down };

/// Removes the fraction of a second after "HH:MM:SS" from *text*.
/// @returns Whether there was one above zero.
bool take_fraction(std::string& text);

/// Parses "2026-12-24", "2026-12-24 18:00" or "2026-12-24T18:00:30", the last
/// two with or without an offset ("+01:00", "Z"). Seconds may have a fraction,
/// and all other spellings of RFC 3339 are allowed: "t", "z", a leap second.
/// @returns `nullopt` if *text* is anything else, or not a real date, such as
///          the 30th of February.
std::optional<date_time> read_date_time(const std::string& text);

} // namespace coppice
