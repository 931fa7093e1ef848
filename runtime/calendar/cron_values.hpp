// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace coppice {

/// Valid values for one field of a cron expression.
struct cron_field {
  std::string_view name;
  int first;
  int last;
  /// Number of different values: Sunday is both 0 and 7.
  int count;
  /// Full names of the values from *first* on; three letters are enough.
  std::span<const std::string_view> names;
  /// Whether Sunday may be 1, as in Quartz: then numbers above 0 are refused.
  bool only_names = false;
};

extern const cron_field second_field;
extern const cron_field minute_field;
extern const cron_field hour_field;
extern const cron_field day_field;
extern const cron_field month_field;
extern const cron_field weekday_field;

/// Parses a number or a name. Sunday is 0 or 7.
/// @returns `invalid_argument`, with the valid values.
result<int> parse_cron_value(const cron_field& field, std::string_view text);

/// Parses one item of a list, "*", "5", "8-17", "*/10", "8-17/2" or "5/10", and
/// adds the values to *set*: bit *n* stands for *n*.
result<void> add_cron_range(const cron_field& field, std::string_view text,
                            uint64_t& set);

} // namespace coppice
