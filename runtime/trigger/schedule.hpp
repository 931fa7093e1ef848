// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/schedule.pb.h"
#include "runtime/calendar/cron.hpp"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Returns a calendar by its name; null if there is none.
using calendar_finder
  = std::function<const proto::Calendar*(const std::string&)>;

/// The times at which a trigger is due, as Unix time in seconds.
class schedule {
public:
  /// @returns `invalid_argument`; the text begins with the key that is wrong,
  ///          as in `zone: there is no time zone 'Europe/Berln'`.
  static result<schedule> make(const proto::Schedule& x,
                               const calendar_finder& find);

  /// Removes the times up to *since*, except those in *kept*.
  void begin_after(int64_t since, const std::vector<int64_t>& kept);

  /// Returns the first time after *after*; `nullopt` if there is none.
  std::optional<int64_t> next(int64_t after) const;

  /// Returns an error if it is never due.
  result<> check_use() const;

  /// Returns the last times after *after* and up to *until*, at most *most*, in
  /// order. The cost depends on that number, not on the length of the span.
  std::vector<int64_t> last(int64_t after, int64_t until, size_t most) const;

  const time_zone& zone() const {
    return zone_;
  }

private:
  struct cron_rule {
    cron_expression times;
    time_zone zone;
  };

  result<> add_cron(const std::string& text);

  /// Returns the first time after *after*, ignoring calendars.
  std::optional<int64_t> next_time(int64_t after) const;

  time_zone zone_;

  std::vector<cron_rule> crons_;

  /// Interval in seconds; 0 if there is none.
  int64_t interval_ = 0;

  std::set<int64_t> points_;

  /// Whether it is also due for events.
  bool has_events_ = false;

  /// Days on which it is not due, counted from 1970-01-01.
  std::set<int64_t> free_days_;

  /// Up to this time, it is only due at the times in `kept_`.
  int64_t since_ = std::numeric_limits<int64_t>::min();

  std::set<int64_t> kept_;
};

/// Renders a time for users, e.g. "2026-11-24 02:30 CET".
std::string show_time(const time_zone& zone, int64_t seconds);

/// Checks the days of a calendar.
/// @returns `invalid_argument`
result<> check_calendar(const proto::Calendar& x);

/// Calls `expect_zone` for each zone that a schedule names.
result<> expect_zones(const proto::Schedule& x, const std::string& where);

} // namespace coppice
