// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron.hpp"

#include "runtime/calendar/cron_fields.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

namespace coppice {
namespace {
struct nickname {
  std::string_view name;
  std::string_view fields;
};

/// Nicknames of fields; "@reboot" has none.
constexpr std::array<nickname, 10> nicknames{
  {{"@reboot", ""},
   {"@yearly", "0 0 1 1 *"},
   {"@annually", "0 0 1 1 *"},
   {"@monthly", "0 0 1 * *"},
   {"@weekly", "0 0 * * 0"},
   {"@daily", "0 0 * * *"},
   {"@midnight", "0 0 * * *"},
   {"@hourly", "0 * * * *"},
   {"@every_minute", "* * * * *"},
   {"@every_second", "* * * * * *"}}};

/// From the year 1 to where the rules of time zones end: nobody waits longer.
constexpr int64_t begin_of_time = -62'135'596'800;
constexpr int64_t end_of_time = 13'569'465'600;

error bad_schedule(std::string why) {
  return {ec::invalid_argument, std::move(why)};
}

/// Characters that look like others, or are pasted along with them.
struct look_alike {
  uint32_t first;
  uint32_t last;
  std::string_view name;
  std::string_view meant;
};

constexpr std::array<look_alike, 14> look_alikes{
  {{'"', '"', "a quote", ""},
   {'\'', '\'', "a quote", ""},
   {'\\', '\\', "a backslash", ""},
   {0xA0, 0xA0, "a no-break space", " "},
   {0x2000, 0x200A, "a wide or narrow space", " "},
   {0x200B, 0x200F, "an invisible character", ""},
   {0x2010, 0x2015, "a dash in place of a hyphen", "-"},
   {0x2018, 0x201F, "a quote", ""},
   {0x202F, 0x202F, "a no-break space", " "},
   {0x2212, 0x2212, "a minus sign in place of a hyphen", "-"},
   {0x2217, 0x2217, "an operator in place of a star", "*"},
   {0x3000, 0x3000, "a wide or narrow space", " "},
   {0xFEFF, 0xFEFF, "an invisible character", ""},
   {0xFF0A, 0xFF0A, "a wide star", "*"}}};

/// Refuses characters that web pages, word processors and shells leave behind.
result<void> check_characters(std::string_view text) {
  std::string meant;
  std::string_view found;
  for (size_t i = 0; i < text.size();) {
    auto [point, size] = first_utf8(text.substr(i));
    size = std::max<size_t>(size, 1);
    auto x = std::find_if(
      look_alikes.begin(), look_alikes.end(),
      [p = point](auto& y) { return y.first <= p && p <= y.last; });
    if (x != look_alikes.end() && found.empty())
      found = x->name;
    meant += x == look_alikes.end() ? text.substr(i, size) : x->meant;
    i += size;
  }
  if (found.empty())
    return ok();
  return bad_schedule("it contains " + std::string{found} + "; type "
                      + in_quotes(meant));
}

error no_nickname(std::string_view name) {
  std::vector<std::string> names{"@every"};
  for (auto& x : nicknames)
    names.emplace_back(x.name);
  auto meant = nearest(to_lower(name), names);
  return bad_schedule(
    "there is no " + in_quotes(name)
    + (meant.empty() ? "; there are @hourly, @daily, @every 1h30m and so on"
                     : "; did you mean '" + meant + "'?"));
}

/// Removes "CRON_TZ=NAME " or "TZ=NAME " from the front.
/// @returns The name; empty if there is none.
std::string_view take_zone(std::vector<std::string_view>& words) {
  for (std::string_view key : {"CRON_TZ=", "TZ="})
    if (words.front().starts_with(key)) {
      auto name = words.front().substr(key.size());
      words.erase(words.begin());
      return name;
    }
  return {};
}

} // namespace

// -- reading ------------------------------------------------------------------

result<cron_expression> cron_expression::parse(std::string_view text) {
  constexpr size_t max_size = 1'024;
  if (text.size() > max_size)
    return bad_schedule("a schedule has at most 1024 bytes, not "
                        + std::to_string(text.size()));
  text = trim(text, ascii_white_space);
  cron_expression result;
  auto okay = result.read(text);
  if (!okay)
    return bad_schedule(in_quotes(text) + ": " + okay.error().message);
  return result;
}

result<void> cron_expression::read(std::string_view text) {
  COPPICE_TRY(check_characters(text));
  if (text.find_first_of("\r\n") != std::string_view::npos)
    return bad_schedule("it has several lines; write each schedule separately");
  auto words = split_words(text, ascii_white_space);
  if (!words.empty())
    zone_ = take_zone(words);
  if (words.empty())
    return bad_schedule(
      "the schedule is empty; write e.g. '30 7 * * *' for 7:30"
      " each day");
  if (words[0].starts_with("cron("))
    return bad_schedule("write only what is inside the brackets");
  // In some crons, a "-" in front means not to log the run.
  if (words[0].size() > 1 && words[0][0] == '-')
    words[0].remove_prefix(1);
  return words[0][0] == '@' ? read_nickname(words) : read_fields(words);
}

result<void>
cron_expression::read_fields(const std::vector<std::string_view>& words) {
  auto fields = COPPICE_TRY(parse_cron_fields(words));
  calendar_ = fields.calendar;
  kind_ = fields.follows_clock ? kind::clock_times : kind::times_of_day;
  return ok();
}

result<void>
cron_expression::read_nickname(const std::vector<std::string_view>& words) {
  auto name = words[0];
  if (name == "@every")
    return read_interval(words);
  auto found = std::find_if(nicknames.begin(), nicknames.end(),
                            [&](auto& x) { return x.name == name; });
  if (found == nicknames.end())
    return no_nickname(name);
  if (words.size() > 1)
    return bad_schedule("nothing may follow " + in_quotes(name));
  if (!found->fields.empty())
    return read_fields(split_words(found->fields, ascii_white_space));
  kind_ = kind::reboot;
  return ok();
}

result<void>
cron_expression::read_interval(const std::vector<std::string_view>& words) {
  if (words.size() != 2)
    return bad_schedule("@every takes one duration, e.g. '@every 1h30m'");
  auto interval = COPPICE_TRY(parse_duration(words[1]));
  using std::chrono::seconds;
  auto whole = std::chrono::floor<seconds>(interval);
  if (whole != interval || whole < seconds{1} || whole > max_stated_duration)
    return bad_schedule("an interval must be whole seconds, from 1s to "
                        + format_duration(max_stated_duration));
  kind_ = kind::interval;
  interval_ = whole.count();
  return ok();
}

// -- times --------------------------------------------------------------------

std::optional<int64_t> cron_expression::next(int64_t after,
                                             const time_zone& zone) const {
  if (kind_ == kind::reboot || after >= end_of_time)
    return std::nullopt;
  after = std::max(after, begin_of_time);
  if (kind_ == kind::interval) {
    auto since = (after % interval_ + interval_) % interval_;
    return after - since + interval_;
  }
  if (kind_ == kind::clock_times)
    return next_on_clock(after, zone);
  auto local = calendar_.first(zone.latest_local(after) + 1);
  return local ? std::optional{zone.from_local(*local)} : std::nullopt;
}

std::optional<int64_t>
cron_expression::next_on_clock(int64_t after, const time_zone& zone) const {
  // Clocks run evenly from *at* to the next change. In local time, nothing
  // matches from *begin* to *found*.
  auto at = after + 1;
  auto begin = zone.to_local(at);
  auto found = calendar_.first(begin);
  while (found) {
    auto local = zone.to_local(at);
    if (local < begin || local > *found) {
      begin = local;
      found = calendar_.first(local);
      continue;
    }
    auto result = at + (*found - local);
    auto change = zone.next_change(at);
    if (!change || result < *change)
      return result;
    at = *change;
  }
  return std::nullopt;
}

} // namespace coppice
