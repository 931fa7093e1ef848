// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/calendar/cron_calendar.hpp"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/error.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// A recurring schedule in cron syntax.
///
/// Five fields (minute, hour, day of the month, month, day of the week), or six
/// with the second in front; "@daily" and the like; "@every 1h30m". Extensions
/// of other programs ("L", "15W", "FRI#2", "?", ranges such as "22-6") mean
/// what they mean there, and are refused if those programs disagree.
///
/// Clock changes are handled as in Debian's cron. If minute or hour begin with
/// `*`, the schedule follows the clock. Otherwise each time of day comes once:
/// a skipped one at the change, and a repeated one the first time.
class cron_expression {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @returns `invalid_argument`, with what to write instead, if *text* is not
  ///          a schedule, or means different things to different programs.
  static result<cron_expression> parse(std::string_view text);

  // -- properties -------------------------------------------------------------

  /// Returns the time zone from "CRON_TZ=" or "TZ=" in front, as it was
  /// written; empty if there is none.
  const std::string& zone() const {
    return zone_;
  }

  /// Returns whether it is "@reboot", which has no times.
  bool is_reboot() const {
    return kind_ == kind::reboot;
  }

  /// Returns the first time after *after*, both Unix time in seconds; `nullopt`
  /// if there is none, as for the 31st of February.
  /// @param zone Time zone of the clock; `zone()` is ignored.
  std::optional<int64_t> next(int64_t after, const time_zone& zone) const;

private:
  // -- member types -----------------------------------------------------------

  enum class kind : uint8_t {
    /// Each local time of the calendar, as often as clocks show it.
    clock_times,
    /// Each local time of the calendar exactly once.
    times_of_day,
    interval,
    reboot,
  };

  // -- member functions -------------------------------------------------------

  result<void> read(std::string_view text);

  result<void> read_fields(const std::vector<std::string_view>& words);

  result<void> read_nickname(const std::vector<std::string_view>& words);

  result<void> read_interval(const std::vector<std::string_view>& words);

  std::optional<int64_t> next_on_clock(int64_t after,
                                       const time_zone& zone) const;

  // -- member variables -------------------------------------------------------

  kind kind_ = kind::clock_times;
  std::string zone_;
  cron_calendar calendar_;
  /// Seconds between two times; each is a multiple of it since 1970.
  int64_t interval_ = 0;
};

} // namespace coppice
