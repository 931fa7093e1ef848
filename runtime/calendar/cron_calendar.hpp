// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

namespace coppice {

/// Local times that match the fields of a cron expression. Bit *n* of a set
/// stands for the value *n*.
struct cron_calendar {
  // -- constants --------------------------------------------------------------

  /// Bits in `weekdays`: each such day of the month, or only the last one.
  static constexpr uint8_t each_week = 0b0011'1110;
  static constexpr uint8_t last_week = 0b0100'0000;

  // -- times of day -----------------------------------------------------------

  uint64_t seconds = 1;
  uint64_t minutes = 0;
  uint64_t hours = 0;

  // -- days -------------------------------------------------------------------

  uint64_t months = 0;
  uint64_t days = 0;
  /// Days counted from the end of the month; bit 0 is the last one.
  uint64_t days_from_end = 0;
  /// Days whose nearest working day in the same month matches.
  uint64_t working_days = 0;
  bool last_working_day = false;
  /// From Sunday on. Bits 1 to 5: the first to the fifth such day of the month.
  std::array<uint8_t, 7> weekdays{};
  /// Whether a day must match both as a day of the month and of the week.
  /// Otherwise one is enough.
  bool needs_both = false;

  // -- properties -------------------------------------------------------------

  /// Returns the first time from *local* on, both in seconds since
  /// 1970-01-01T00:00; `nullopt` if there is none.
  std::optional<int64_t> first(int64_t local) const;

private:
  /// Returns the matching days of a month.
  uint64_t days_of(std::chrono::year_month month) const;

  std::optional<std::chrono::sys_days>
  first_day(std::chrono::sys_days from) const;

  /// Returns the first matching second of a day from *from* on, if any.
  std::optional<std::chrono::seconds>
  first_time(std::chrono::seconds from) const;
};

} // namespace coppice
