// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/point_in_time.hpp"

#include "apps/cli/arguments.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/date_time.hpp"

#include <ctime>
#include <optional>

namespace coppice {

namespace {

/// Parses all of *text*; fields that it does not set come from *start*.
std::optional<tm> parse_time(const std::string& text, const char* format,
                             const tm& start) {
  auto result = start;
  auto* end = ::strptime(text.c_str(), format, &result);
  return end && *end == '\0' ? std::optional{result} : std::nullopt;
}

/// Converts a local time; `nullopt` if it does not exist, e.g. on 30 February.
std::optional<int64_t> to_unix(tm x) {
  x.tm_isdst = -1;
  auto day = x.tm_mday;
  auto seconds = ::mktime(&x);
  return x.tm_mday == day ? std::optional{int64_t{seconds}} : std::nullopt;
}

} // namespace

result<int64_t> parse_point_in_time(const std::string& text, int64_t now_s) {
  time_t now = now_s;
  tm today{};
  ::localtime_r(&now, &today);
  today.tm_sec = 0;
  auto whole = text;
  auto round_up = take_fraction(whole) ? 1 : 0;
  for (auto* format : {"%H:%M", "%H:%M:%S"})
    if (auto x = parse_time(whole, format, today)) {
      if (auto at = to_unix(*x); at && *at + round_up > now_s)
        return *at + round_up;
      ++x->tm_mday;
      // mktime moves a day that the month does not have to the next month.
      x->tm_isdst = -1;
      return int64_t{::mktime(&*x)} + round_up;
    }
  if (auto x = read_date_time(text); x && x->has_time) {
    if (x->offset)
      return x->local - *x->offset + round_up;
    time_t written = x->local;
    tm local{};
    ::gmtime_r(&written, &local);
    if (auto at = to_unix(local))
      return *at + round_up;
  }
  return usage_error(quote(text)
                     + " is not a date with a time, such as '2026-12-24 18:00' "
                       "or '2026-12-24T18:00+01:00'");
}

} // namespace coppice
