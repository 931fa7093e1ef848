// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron_fields.hpp"

#include "runtime/calendar/cron_values.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace coppice {

namespace {

error bad_cron_field(std::string why) {
  return {ec::invalid_argument, std::move(why)};
}

/// Calls *f* with each item of a list until it fails.
template <class Function>
result<void> for_each_item(std::string_view list, Function f) {
  for (size_t begin = 0; begin <= list.size();) {
    auto end = std::min(list.find(',', begin), list.size());
    if (begin == end)
      return bad_cron_field("there is an extra comma in " + in_quotes(list));
    COPPICE_TRY(f(list.substr(begin, end - begin)));
    begin = end + 1;
  }
  return ok();
}

/// Adds the single day that a *mark* applies to, as in "15W" or "FRI#2".
result<void> add_one(const cron_field& rule, std::string_view text,
                     std::string_view mark, uint64_t& set) {
  if (text.find_first_of("*-/") != std::string_view::npos)
    return bad_cron_field(std::string{mark} + " applies to a single day, not "
                          + in_quotes(text));
  return add_cron_range(rule, text, set);
}

/// Removes *mark* from the end, in upper or lower case.
bool take_mark(std::string_view& text, char mark) {
  auto found = !text.empty() && to_upper(text.back()) == mark;
  text.remove_suffix(found ? 1 : 0);
  return found;
}

// -- days of the month --------------------------------------------------------

/// Parses "L", "L-3", "LW", "15W" or a range.
result<void> read_day(std::string_view item, cron_calendar& out) {
  auto is_last = item[0] == 'L' || item[0] == 'l';
  item.remove_prefix(is_last ? 1 : 0);
  auto is_working = take_mark(item, 'W');
  if (is_last && is_working && item.empty()) {
    out.last_working_day = true;
    return ok();
  }
  if (is_last && item.empty()) {
    out.days_from_end |= 1;
    return ok();
  }
  if (is_last && (is_working || item[0] != '-'))
    return bad_cron_field(
      "the last day of the month is L, the last working day LW,"
      " and three days before the last L-3");
  if (is_last)
    return add_one(day_field, item.substr(1), "L-", out.days_from_end);
  if (is_working)
    return add_one(day_field, item, "W", out.working_days);
  return add_cron_range(day_field, item, out.days);
}

// -- days of the week ---------------------------------------------------------

/// Parses what follows "#": which of these days in a month.
result<uint8_t> read_week(std::string_view text) {
  if (text == "L" || text == "l")
    return cron_calendar::last_week;
  if (text.size() != 1 || text[0] < '1' || text[0] > '5')
    return bad_cron_field("# takes 1 to 5 or L, not " + in_quotes(text));
  return static_cast<uint8_t>(1u << (text[0] - '0'));
}

/// Parses "FRI#2", "FRI#L", "FRIL" or a range.
result<void> read_weekday(const cron_field& rule, std::string_view item,
                          cron_calendar& out) {
  auto hash = item.find('#');
  auto day = item.substr(0, hash);
  auto is_last = hash == std::string_view::npos && take_mark(day, 'L');
  if (is_last && day.empty())
    return bad_cron_field("L alone is Saturday to some programs; write SAT, or"
                          " FRI#L for the last Friday");
  auto weeks = COPPICE_TRY(hash != std::string_view::npos
                             ? read_week(item.substr(hash + 1))
                           : is_last ? cron_calendar::last_week
                                     : cron_calendar::each_week);
  uint64_t days = 0;
  auto okay = weeks == cron_calendar::each_week
                ? add_cron_range(rule, day, days)
                : add_one(rule, day, is_last ? "L" : "#", days);
  for (size_t i = 0; i < out.weekdays.size(); ++i)
    if (days >> i & 1)
      out.weekdays[i] |= weeks;
  return okay;
}

// -- all fields ---------------------------------------------------------------

/// Second, minute, hour, day of the month, month, day of the week.
using six_fields = std::array<std::string_view, 6>;

/// Returns whether *word*, which follows five fields, begins a command or names
/// the user who runs it.
bool is_command(std::string_view word) {
  auto c = word.front();
  auto is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  return c == '/'
         || (is_letter && word.size() > 1
             && !parse_cron_value(weekday_field, word.substr(0, 3)));
}

bool is_year(std::string_view word) {
  return word.size() >= 4
         && word.substr(0, 4).find_first_not_of("0123456789")
              == std::string_view::npos;
}

/// Returns whether six fields look as if the first were the minute, such as
/// "0 9 * * 1-5 *". Nobody wants each hour from January to May.
bool seems_to_have_year(const std::vector<std::string_view>& words) {
  return words[2] == "*" && words[3] == "*" && words[5] == "*"
         && words[4][0] >= '0' && words[4][0] <= '9';
}

/// Assigns the words to fields.
result<six_fields> arrange(const std::vector<std::string_view>& words) {
  auto count = words.size();
  if (count > 5 && is_command(words[5]))
    return bad_cron_field("a schedule ends with the day of the week; remove "
                          + in_quotes(words[5]) + " and everything after it");
  if (count < 5 || count > 7)
    return bad_cron_field(
      "it has " + std::to_string(count) + (count == 1 ? " field" : " fields")
      + ", not five: minute, hour, day of the month, month and"
        " day of the week, e.g. '30 7 * * *' for 7:30 each day");
  // AWS has a year and no second, so "?" is in other places.
  auto is_aws = count == 6 && (words[2] == "?" || words[4] == "?");
  auto has_year = count == 7 || is_aws || (count == 6 && is_year(words[5]));
  if (has_year && words.back() != "*")
    return bad_cron_field("a schedule cannot name a year, such as "
                          + in_quotes(words.back())
                          + "; for one point in time use 'at'");
  if (count == 6 && !is_aws && seems_to_have_year(words))
    return bad_cron_field(
      "with six fields, seconds come first; remove the last '*',"
      " or write the month by name");
  six_fields result{"0"};
  auto missing = count == 5 || is_aws ? 1 : 0;
  std::copy_n(words.begin(), 6 - missing, result.begin() + missing);
  return result;
}

/// Parses all fields except the days.
result<void> read_times(const six_fields& fields, cron_calendar& out) {
  struct {
    const cron_field& rule;
    std::string_view text;
    uint64_t& set;
  } const times[] = {{second_field, fields[0], out.seconds},
                     {minute_field, fields[1], out.minutes},
                     {hour_field, fields[2], out.hours},
                     {month_field, fields[4], out.months}};
  for (auto& x : times) {
    x.set = 0;
    COPPICE_TRY(for_each_item(x.text, [&](std::string_view item) {
      return add_cron_range(x.rule, item, x.set);
    }));
  }
  return ok();
}

/// Parses the day of the month and of the week.
result<void> read_days(std::string_view day, std::string_view weekday,
                       bool is_quartz, cron_calendar& out) {
  auto rule = weekday_field;
  rule.only_names = is_quartz || day == "?" || weekday == "?";
  if (day == "?")
    day = "*";
  if (weekday == "?")
    weekday = "*";
  auto has_plus = weekday.size() > 1 && weekday[0] == '+';
  weekday.remove_prefix(has_plus ? 1 : 0);
  out.needs_both = has_plus || day.starts_with('*') || weekday.starts_with('*');
  COPPICE_TRY(for_each_item(
    day, [&](std::string_view item) { return read_day(item, out); }));
  return for_each_item(weekday, [&](std::string_view item) {
    return read_weekday(rule, item, out);
  });
}

} // namespace

result<cron_fields>
parse_cron_fields(const std::vector<std::string_view>& words) {
  auto x = COPPICE_TRY(arrange(words));
  cron_fields out;
  out.follows_clock = x[1].starts_with('*') || x[2].starts_with('*');
  COPPICE_TRY(read_times(x, out.calendar));
  COPPICE_TRY(read_days(x[3], x[5], words.size() == 7, out.calendar));
  return out;
}

} // namespace coppice
