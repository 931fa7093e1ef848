// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/text/date_time.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// A time zone of the IANA database, as installed on this machine.
///
/// Moments are Unix time in seconds. A *local time* is what the clocks of the
/// zone show, in seconds since they showed 1970-01-01T00:00, as if they had
/// never been changed.
///
/// Cheap to copy, and safe to share between threads. Each zone is read from
/// disk once: an update of the database takes effect at the next start.
class time_zone {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// Creates the zone UTC.
  time_zone();

  /// Finds a zone by its name, such as "Europe/Berlin", in any case. Blanks
  /// around it are ignored, and an empty name means UTC.
  /// @returns `invalid_argument` if there is none; the message proposes one.
  static result<time_zone> find(std::string_view name);

  // -- properties -------------------------------------------------------------

  /// Returns the name as the database spells it.
  std::string name() const;

  /// Renders a moment with its offset, e.g. "2026-10-25T02:30:00+01:00".
  std::string format(int64_t seconds) const;

  /// Renders a moment by a pattern, as `strftime` does.
  std::string format(int64_t seconds, const std::string& pattern) const;

  /// Renders the local time of a moment, e.g. "2026-10-25T02:30:00".
  std::string local_text(int64_t seconds) const;

  /// Returns the abbreviation of the zone's time at a moment, e.g. "CET".
  std::string abbreviation(int64_t seconds) const;

  /// Returns whether clocks showed the local time of this moment once before,
  /// as in the second hour from 02:00 to 03:00 of a night in autumn.
  bool is_repeated(int64_t seconds) const;

  // -- conversions ------------------------------------------------------------

  /// Parses a date with or without a time, as `read_date_time` does. Without an
  /// offset it is a local time, see `from_local`; without a time it is
  /// midnight.
  /// @returns Unix time in seconds, or `invalid_argument`.
  result<int64_t> parse(std::string_view text,
                        rounding how = rounding::up) const;

  /// Returns the local time of a moment.
  int64_t to_local(int64_t seconds) const;

  /// Returns the moment of a local time: the first one if clocks show it twice,
  /// and that of the change if they skip it.
  int64_t from_local(int64_t local) const;

  /// Returns the latest local time that clocks have shown up to a moment: that
  /// of the moment, or the last repeated one if `is_repeated`.
  int64_t latest_local(int64_t seconds) const;

  /// Returns the first moment after *seconds* at which clocks are changed;
  /// `nullopt` if they never are.
  std::optional<int64_t> next_change(int64_t seconds) const;

private:
  struct rules;

  explicit time_zone(std::shared_ptr<const rules> x);

  std::shared_ptr<const rules> rules_;
};

/// Checks that this machine has a zone that was valid where it was defined.
/// @param where Names this machine in the message, such as "node a".
/// @returns `system_failure`
result<> expect_zone(std::string_view name, const std::string& where);

} // namespace coppice
