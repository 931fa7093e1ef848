// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/date_time.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

namespace coppice {

namespace {

struct date_time_format {
  const char* pattern;
  bool has_time;
  bool has_offset;
};

constexpr std::array<date_time_format, 9> date_time_formats{
  {{"%Y-%m-%d", false, false},
   {"%Y-%m-%d %H:%M", true, false},
   {"%Y-%m-%d %H:%M:%S", true, false},
   {"%Y-%m-%dT%H:%M", true, false},
   {"%Y-%m-%dT%H:%M:%S", true, false},
   {"%Y-%m-%d %H:%M%z", true, true},
   {"%Y-%m-%d %H:%M:%S%z", true, true},
   {"%Y-%m-%dT%H:%M%z", true, true},
   {"%Y-%m-%dT%H:%M:%S%z", true, true}}};

} // namespace

bool take_fraction(std::string& text) {
  auto point = text.find_first_of(".,");
  if (point == std::string::npos || point < 6 || text[point - 3] != ':'
      || text[point - 6] != ':')
    return false;
  auto end
    = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
  if (end == point + 1)
    return false;
  auto is_above_zero = text.find_first_not_of('0', point + 1) < end;
  text.erase(point, end - point);
  return is_above_zero;
}

std::optional<date_time> read_date_time(const std::string& text) {
  auto plain = text;
  std::replace(plain.begin(), plain.end(), 't', 'T');
  std::replace(plain.begin(), plain.end(), 'z', 'Z');
  auto has_fraction = take_fraction(plain);
  for (auto& format : date_time_formats) {
    tm x{};
    auto* end = ::strptime(plain.c_str(), format.pattern, &x);
    if (!end || end != plain.c_str() + plain.size())
      continue;
    auto day = x.tm_mday;
    auto offset = x.tm_gmtoff;
    // A leap second is the first second of the next minute, or even day.
    auto second = std::exchange(x.tm_sec, 0);
    date_time result{::timegm(&x) + second, std::nullopt, format.has_time,
                     has_fraction};
    if (x.tm_mday != day)
      return std::nullopt;
    if (format.has_offset)
      result.offset = offset;
    return result;
  }
  return std::nullopt;
}

} // namespace coppice
