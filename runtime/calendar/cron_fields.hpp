// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/calendar/cron_calendar.hpp"
#include "runtime/error.hpp"

#include <string_view>
#include <vector>

namespace coppice {

/// Parsed fields of a cron expression.
struct cron_fields {
  cron_calendar calendar;
  /// Whether minute or hour begin with `*`.
  bool follows_clock = false;
};

/// Parses the fields of a cron expression: five, optionally with the second in
/// front and a `*` for the year at the end.
/// @returns `invalid_argument`; the message does not repeat the expression.
result<cron_fields>
parse_cron_fields(const std::vector<std::string_view>& words);

} // namespace coppice
