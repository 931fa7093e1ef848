// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/calendar/cron.hpp"
#include "runtime/calendar/time_zones.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

// Shorthand for tests of schedules. Only `schedule_error` accepts invalid ones.

namespace coppice::test {

/// Parses a time, in UTC if it has no offset.
inline int64_t moment(const std::string& text) {
  return time_zone{}.parse(text).value();
}

/// Returns up to *count* times of a schedule after *after*.
inline std::vector<int64_t> next_times(const std::string& text,
                                       const std::string& zone, int64_t after,
                                       size_t count) {
  auto schedule = cron_expression::parse(text).value();
  auto place = time_zone::find(zone).value();
  std::vector<int64_t> result;
  while (result.size() < count) {
    auto next = schedule.next(after, place);
    if (!next)
      break;
    after = *next;
    result.push_back(after);
  }
  return result;
}

/// Returns the error of a schedule; empty if there is none.
inline std::string schedule_error(const std::string& text) {
  auto x = cron_expression::parse(text);
  return x ? "" : x.error().message;
}

} // namespace coppice::test
