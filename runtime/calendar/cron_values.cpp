// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron_values.hpp"

#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

constexpr std::array<std::string_view, 12> month_names{
  "JANUARY", "FEBRUARY", "MARCH",     "APRIL",   "MAY",      "JUNE",
  "JULY",    "AUGUST",   "SEPTEMBER", "OCTOBER", "NOVEMBER", "DECEMBER"};

constexpr std::array<std::string_view, 7> weekday_names{
  "SUNDAY", "MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY"};

constexpr size_t short_size = 3;

error bad_value(std::string why) {
  return {ec::invalid_argument, std::move(why)};
}

std::string short_name(std::string_view name) {
  return std::string{name.substr(0, short_size)};
}

/// Parses all of *text* as a number; one that is too large becomes the maximum.
std::optional<int> to_number(std::string_view text) {
  auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (text.empty() || !std::all_of(text.begin(), text.end(), is_digit))
    return std::nullopt;
  return parse_number<int>(text).value_or(std::numeric_limits<int>::max());
}

/// Returns the value that *text* names, in upper or lower case.
std::optional<int> find_name(const cron_field& field, std::string_view text) {
  auto name = to_upper(text);
  for (size_t i = 0; i < field.names.size(); ++i)
    if (name == field.names[i] || name == field.names[i].substr(0, short_size))
      return field.first + static_cast<int>(i);
  return std::nullopt;
}

// -- errors -------------------------------------------------------------------

/// Describes the valid values of a field, e.g. "the hour is 0 to 23".
std::string allowed(const cron_field& field) {
  auto result = "the " + std::string{field.name} + " is ";
  if (!field.only_names)
    result += std::to_string(field.first) + " to " + std::to_string(field.last);
  if (!field.only_names && !field.names.empty())
    result += " or ";
  if (!field.names.empty())
    result += short_name(field.names.front()) + " to "
              + short_name(field.names.back());
  return result;
}

error bad_number(const cron_field& field, std::string_view text, int n) {
  if (field.only_names && n <= field.last) {
    // Where Sunday is 1, Saturday is 7.
    auto size = field.names.size();
    auto there
      = short_name(field.names[(static_cast<size_t>(n) + size - 1) % size]);
    auto here = short_name(field.names[static_cast<size_t>(n) % size]);
    return bad_value("the day of the week " + std::string{text} + " is " + there
                     + " in Quartz and " + here + " in cron; write the name");
  }
  return bad_value(allowed(field) + ", not " + std::string{text.substr(0, 20)});
}

error bad_name(const cron_field& field, std::string_view text) {
  auto why = allowed(field) + ", not " + in_quotes(text);
  if (text == "H" || text.starts_with("H(")
      || text.find('~') != std::string_view::npos)
    return bad_value(
      in_quotes(text) + " leaves the " + std::string{field.name}
      + " to chance; write a fixed value, and set 'jitter' to spread the load");
  if (text == "?")
    return bad_value(why + "; for any value, write *");
  if (auto colon = text.find(':'); colon != std::string_view::npos)
    return bad_value(why + "; write the minute first: "
                     + in_quotes(std::string{text.substr(colon + 1)} + " "
                                 + std::string{text.substr(0, colon)}));
  if (find_name(weekday_field, text))
    return bad_value(why + "; the day of the week is the last field");
  if (find_name(month_field, text))
    return bad_value(why + "; the month is the field before the last");
  if (auto meant = find_name(field, text.substr(0, short_size)))
    return bad_value(
      why + "; did you mean "
      + short_name(field.names[static_cast<size_t>(*meant - field.first)])
      + "?");
  return bad_value(why);
}

// -- ranges -------------------------------------------------------------------

struct value_range {
  int first = 0;
  int last = 0;
};

/// Parses the part before the step, if there is one.
result<value_range> read_range(const cron_field& field, std::string_view text,
                               bool has_step) {
  if (text == "*")
    return value_range{field.first, field.first + field.count - 1};
  auto dash = text.find('-');
  auto first = COPPICE_TRY(parse_cron_value(field, text.substr(0, dash)));
  if (dash == std::string_view::npos) {
    if (has_step && !field.names.empty() && field.first == 0)
      return bad_value("a step needs a range of days, such as MON-FRI/2");
    return value_range{first, has_step ? field.last : first};
  }
  auto last = COPPICE_TRY(parse_cron_value(field, text.substr(dash + 1)));
  // Months differ in length, and 10-5 is more likely a mistake.
  if (first > last && field.count == day_field.count)
    return bad_value(in_quotes(text)
                     + " runs backwards; for days around the end of a month"
                       " write e.g. 25-31,1-5");
  return value_range{first, last};
}

/// Parses the part after the slash.
result<int> read_step(const cron_field& field, std::string_view text) {
  auto step = to_number(text);
  if (!step || *step == 0)
    return bad_value("a step is a number of at least 1, not "
                     + in_quotes(text));
  if (*step > field.count)
    return bad_value("a step of the " + std::string{field.name} + " is at most "
                     + std::to_string(field.count) + ", not "
                     + std::string{text.substr(0, 20)}
                     + "; for longer intervals use e.g. '@every 90m'");
  return *step;
}

} // namespace

constinit const cron_field second_field{"second", 0, 59, 60, {}};
constinit const cron_field minute_field{"minute", 0, 59, 60, {}};
constinit const cron_field hour_field{"hour", 0, 23, 24, {}};
constinit const cron_field day_field{"day of the month", 1, 31, 31, {}};
constinit const cron_field month_field{"month", 1, 12, 12, month_names};
constinit const cron_field weekday_field{"day of the week", 0, 7, 7,
                                         weekday_names};

result<int> parse_cron_value(const cron_field& field, std::string_view text) {
  if (text.empty())
    return bad_value("a value is missing in the " + std::string{field.name});
  if (auto name = find_name(field, text))
    return *name;
  auto n = to_number(text);
  if (!n)
    return bad_name(field, text);
  if (*n < field.first || *n > field.last || (field.only_names && *n > 0))
    return bad_number(field, text, *n);
  return *n;
}

result<void> add_cron_range(const cron_field& field, std::string_view text,
                            uint64_t& set) {
  auto slash = text.find('/');
  auto has_step = slash != std::string_view::npos;
  auto range = COPPICE_TRY(read_range(field, text.substr(0, slash), has_step));
  auto step
    = COPPICE_TRY(has_step ? read_step(field, text.substr(slash + 1)) : 1);
  auto [first, last] = range;
  // Sunday follows Saturday, and midnight follows 23 o'clock.
  if (first > last)
    last += field.count;
  for (auto x = first; x <= last; x += step)
    set |= uint64_t{1} << (field.first + (x - field.first) % field.count);
  return ok();
}

} // namespace coppice
