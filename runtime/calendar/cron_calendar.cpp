// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron_calendar.hpp"

#include <bit>

namespace coppice {

namespace {

using std::chrono::sys_days;
using std::chrono::year_month;

/// A 29th of February falls on a given day of the week at least this often.
constexpr auto longest_search = std::chrono::years{40};

constexpr int none = 64;

/// Returns the first member of *set* from *from* on, or `none`.
int first_in(uint64_t set, int from) {
  auto rest = from < none ? set >> from : 0;
  return rest == 0 ? none : from + std::countr_zero(rest);
}

constexpr uint64_t bit(unsigned n) {
  return uint64_t{1} << n;
}

/// Length of a month, and how its days fall into weeks.
struct month_shape {
  unsigned last;
  /// Day of the week before the first of the month; Sunday is 0.
  unsigned before;

  explicit month_shape(year_month x)
    : last{static_cast<unsigned>((x / std::chrono::last).day())},
      before{std::chrono::weekday{sys_days{x / 1} - std::chrono::days{1}}
               .c_encoding()} {
    // nop
  }

  unsigned weekday(unsigned day) const {
    return (before + day) % 7;
  }

  /// Returns the day from Monday to Friday that is closest to *day*.
  unsigned working_day(unsigned day) const {
    if (weekday(day) == 6)
      return day > 1 ? day - 1 : day + 2;
    if (weekday(day) == 0)
      return day < last ? day + 1 : day - 2;
    return day;
  }
};

} // namespace

uint64_t cron_calendar::days_of(year_month month) const {
  month_shape shape{month};
  uint64_t by_number = days;
  uint64_t by_week = 0;
  for (unsigned day = 1; day <= shape.last; ++day) {
    if (days_from_end & bit(shape.last - day))
      by_number |= bit(day);
    if (working_days & bit(day))
      by_number |= bit(shape.working_day(day));
    auto weeks = bit((day + 6) / 7);
    if (day + 7 > shape.last)
      weeks |= last_week;
    if (weekdays[shape.weekday(day)] & weeks)
      by_week |= bit(day);
  }
  if (last_working_day)
    by_number |= bit(shape.working_day(shape.last));
  auto found = needs_both ? by_number & by_week : by_number | by_week;
  return found & (bit(shape.last + 1) - 1);
}

std::optional<sys_days> cron_calendar::first_day(sys_days from) const {
  std::chrono::year_month_day start{from};
  year_month month{start.year(), start.month()};
  auto day = static_cast<int>(static_cast<unsigned>(start.day()));
  for (auto end = month + longest_search; month <= end;
       month += std::chrono::months{1}) {
    if (months & bit(static_cast<unsigned>(month.month())))
      if (auto x = first_in(days_of(month), day); x != none)
        return sys_days{month / x};
    day = 1;
  }
  return std::nullopt;
}

std::optional<std::chrono::seconds>
cron_calendar::first_time(std::chrono::seconds from) const {
  std::chrono::hh_mm_ss start{from};
  auto hour = static_cast<int>(start.hours().count());
  auto minute = static_cast<int>(start.minutes().count());
  auto second = first_in(seconds, static_cast<int>(start.seconds().count()));
  auto next_minute = first_in(minutes, second == none ? minute + 1 : minute);
  auto next_hour = first_in(hours, next_minute == none ? hour + 1 : hour);
  if (next_hour == none)
    return std::nullopt;
  if (next_hour != hour)
    next_minute = first_in(minutes, 0);
  if (next_hour != hour || next_minute != minute)
    second = first_in(seconds, 0);
  return std::chrono::hours{next_hour} + std::chrono::minutes{next_minute}
         + std::chrono::seconds{second};
}

std::optional<int64_t> cron_calendar::first(int64_t local) const {
  std::chrono::sys_seconds from{std::chrono::seconds{local}};
  auto today = std::chrono::floor<std::chrono::days>(from);
  auto day = first_day(today);
  if (!day)
    return std::nullopt;
  auto time
    = first_time(*day == today ? from - today : std::chrono::seconds{0});
  if (!time) {
    day = first_day(today + std::chrono::days{1});
    time = first_time(std::chrono::seconds{0});
  }
  if (!day || !time)
    return std::nullopt;
  return (*day + *time).time_since_epoch().count();
}

} // namespace coppice
