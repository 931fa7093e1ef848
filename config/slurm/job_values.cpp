// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_values.hpp"

#include "config/node/index_ranges.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <tuple>

namespace coppice::slurm {

namespace {

constexpr std::string_view decimal_digits = "0123456789";

constexpr size_t max_hosts = 100'000;

std::string zero_padded(const std::string& digits, size_t width) {
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

std::string zero_padded(uint64_t x, size_t width) {
  return zero_padded(std::to_string(x), width);
}

/// Splits *text* after its leading digits.
std::pair<std::string_view, std::string_view>
cut_digits(std::string_view text) {
  auto end = std::min(text.find_first_not_of(decimal_digits), text.size());
  return {text.substr(0, end), text.substr(end)};
}

std::optional<int64_t> parse_time_offset(std::string_view text) {
  constexpr std::pair<std::string_view, int64_t> units[] = {{"seconds", 1},
                                                            {"minutes", 60},
                                                            {"hours", 3'600},
                                                            {"days", 86'400},
                                                            {"weeks", 604'800}};
  auto [digits, unit] = cut_digits(text.substr(1));
  auto count = parse_number(digits, 100'000'000);
  for (auto [name, seconds] : units)
    if (count && name.starts_with(unit) && (text[0] == '+' || text[0] == '-'))
      return static_cast<int64_t>(*count)
             * (text[0] == '-' ? -seconds : seconds);
  return std::nullopt;
}

std::optional<int64_t> parse_time_with_format(const std::string& text,
                                              const char* format, int64_t now,
                                              int more_days) {
  const time_t time = now;
  std::tm date{};
  localtime_r(&time, &date);
  date.tm_hour = date.tm_min = date.tm_sec = 0;
  auto* end = strptime(text.c_str(), format, &date);
  if (end != text.c_str() + text.size())
    return std::nullopt;
  date.tm_mday += more_days;
  date.tm_isdst = -1;
  return std::mktime(&date);
}

/// Expands the bracketed ranges in a host name, and adds the hosts to *out*.
/// Returns false if the name is invalid or expands to too many hosts.
bool add_hosts(const std::string& name, words& out, int brackets_left = 4) {
  auto open = name.find('[');
  auto close = name.find(']');
  if (open == name.npos && close == name.npos)
    out.push_back(name);
  if (open >= close || close == name.npos || brackets_left == 0)
    return open == close && out.size() <= max_hosts;
  auto ranges = split_list(name.substr(open + 1, close - open - 1));
  for (auto& range : ranges) {
    auto numbers = parse_index_ranges(range, max_hosts);
    if (!numbers)
      return false;
    for (auto x : numbers.value())
      if (!add_hosts(name.substr(0, open)
                       + zero_padded(x, cut_digits(range).first.size())
                       + name.substr(close + 1),
                     out, brackets_left - 1))
        return false;
  }
  return !ranges.empty();
}

/// Splits the name of a host before its trailing digits.
std::pair<std::string, std::string> cut_host(const std::string& name) {
  auto at = name.find_last_not_of(decimal_digits) + 1;
  return parse_number(name.substr(at))
           ? std::pair{name.substr(0, at), name.substr(at)}
           : std::pair{name, std::string{}};
}

/// Joins ascending numbers into ranges, and keeps their leading zeros.
std::string join_ranges(const words& numbers) {
  words out;
  for (size_t first = 0, last = 0; first < numbers.size(); first = ++last) {
    while (last + 1 < numbers.size()
           && numbers[last + 1]
                == zero_padded(parse_number(numbers[last]).value_or(0) + 1,
                               numbers[first].size()))
      ++last;
    out.push_back(numbers[first] + (last > first ? '-' + numbers[last] : ""));
  }
  return numbers.size() == 1 ? out[0] : '[' + join_list(out) + ']';
}

} // namespace

std::optional<uint64_t> parse_number(std::string_view text, uint64_t max) {
  auto out = coppice::parse_number<uint64_t>(text);
  return out <= max ? out : std::nullopt;
}

// -- ids ----------------------------------------------------------------------

std::optional<job_name> parse_job_name(std::string_view text) {
  auto [digits, rest] = cut_digits(text);
  auto task = parse_job_number(digits);
  if (!task || (!rest.empty() && rest[0] != '_'))
    return std::nullopt;
  if (rest.empty() || rest == "_*")
    return job_name{*task};
  rest.remove_prefix(1);
  if (rest.starts_with('[') && rest.ends_with(']'))
    rest = rest.substr(1, rest.find_first_of("%]") - 1);
  auto indexes = parse_index_ranges(rest, max_array_size);
  return indexes ? std::optional{job_name{*task, indexes.value()}}
                 : std::nullopt;
}

words split_outside_brackets(std::string_view text) {
  std::string marked{text};
  auto is_inside = false;
  for (auto& c : marked) {
    is_inside = c == '[' || (is_inside && c != ']');
    if (c == ',' && !is_inside)
      c = ' ';
  }
  return split_list(marked, " \t\n");
}

// -- times --------------------------------------------------------------------

std::optional<int64_t> parse_time_limit(std::string_view text) {
  if (auto name = to_lower(text);
      name == "infinite" || name == "unlimited" || name == "-1")
    return 0;
  constexpr std::array<uint64_t, 4> units{86'400, 3'600, 60, 1};
  auto parts = split_list(text, "-:");
  auto has_days = text.find('-') != text.npos;
  auto expected = join_list(parts, ":");
  if (has_days && parts.size() > 1)
    expected[parts[0].size()] = '-';
  if (parts.empty() || expected != text || parts.size() > (has_days ? 4u : 3u))
    return std::nullopt;
  size_t unit = has_days ? 0 : parts.size() == 3 ? 1 : 2;
  uint64_t seconds = 0;
  for (auto& part : parts) {
    auto count = parse_number(part);
    if (!count)
      return std::nullopt;
    seconds += *count * units.at(unit++);
  }
  auto out = static_cast<int64_t>((seconds + 59) / 60 * 60);
  return std::chrono::seconds{out} > max_stated_duration ? 0 : out;
}

std::string format_slurm_duration(int64_t seconds, bool has_hours) {
  auto x = static_cast<uint64_t>(std::max<int64_t>(seconds, 0));
  auto out = x >= 86'400 ? std::to_string(x / 86'400) + '-' : "";
  if (has_hours || x >= 3'600)
    out += zero_padded(x / 3'600 % 24, has_hours || !out.empty() ? 2 : 1) + ':';
  return out + zero_padded(x / 60 % 60, out.empty() ? 1 : 2) + ':'
         + zero_padded(x % 60, 2);
}

std::optional<int64_t> parse_date(std::string_view text, int64_t now,
                                  bool is_ahead) {
  static const variables named{{"midnight", "0:00"},
                               {"elevenses", "11:00"},
                               {"noon", "12:00"},
                               {"fika", "15:00"},
                               {"teatime", "16:00"}};
  auto word = to_lower(text);
  if (word.starts_with("now")) {
    auto offset = word == "now" ? std::optional<int64_t>{0}
                                : parse_time_offset(word.substr(3));
    return offset ? std::optional{now + *offset} : std::nullopt;
  }
  if (word == "today" || word == "tomorrow")
    return parse_time_with_format("", "", now, word == "today" ? 0 : 1);
  word = value_in(named, word, word);
  if (word.size() > 10 && word[4] == '-' && word[10] == ' ')
    word[10] = 't';
  for (auto* format : {"%H:%M", "%H:%M:%S", "%I:%M %p", "%I%p"})
    if (auto time = parse_time_with_format(word, format, now, 0))
      return is_ahead && *time < now
               ? parse_time_with_format(word, format, now, 1)
               : time;
  for (auto* format :
       {"%Y-%m-%d", "%Y-%m-%dt%H:%M", "%Y-%m-%dt%H:%M:%S", "%m/%d", "%m/%d/%y",
        "%m/%d-%H:%M", "%m/%d/%y-%H:%M", "%m/%d/%y-%H:%M:%S", "%m%d", "%m%d%y"})
    if (auto time = word.size() > 3
                      ? parse_time_with_format(word, format, now, 0)
                      : std::nullopt)
      return time;
  return std::nullopt;
}

std::string format_date(int64_t time, const char* format) {
  const time_t seconds = time;
  std::tm date{};
  localtime_r(&seconds, &date);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &date)};
}

// -- resources ----------------------------------------------------------------

std::optional<uint64_t> parse_memory(std::string_view text) {
  auto [digits, rest] = cut_digits(text);
  auto count = parse_number(digits);
  auto unit = to_lower(rest.empty() ? "m" : rest);
  auto power = std::string_view{"kmgt"}.find(unit[0]);
  if (!count || power == text.npos
      || (unit.size() > 1 && unit.substr(1) != "b" && unit.substr(1) != "ib"))
    return std::nullopt;
  return ((*count << (10 * power)) + 1'023) >> 10;
}

std::string format_memory(uint64_t mib) {
  size_t power = 0;
  for (; power < 2 && mib > 0 && mib % 1'024 == 0; mib /= 1'024)
    ++power;
  return mib == 0 ? "0" : std::to_string(mib) + "MGT"[power];
}

std::optional<gpu_request> parse_gpus(std::string_view text) {
  auto colon = text.rfind(':');
  auto count = parse_number(text.substr(colon + 1), 1'000);
  auto type = text.substr(0, colon == text.npos ? 0 : colon);
  if (!count || type.find_first_of(":,") != type.npos)
    return std::nullopt;
  return gpu_request{static_cast<uint32_t>(*count), std::string{type}};
}

std::optional<gpu_request> parse_gres(std::string_view text) {
  if (to_lower(text) == "none")
    return gpu_request{};
  if (text.starts_with("gres:") || text.starts_with("gres/"))
    text.remove_prefix(5);
  if (text == "gpu")
    return gpu_request{1};
  if (!text.starts_with("gpu:") || text.size() == 4)
    return std::nullopt;
  const std::string rest{text.substr(4)};
  auto is_type = rest.find(':') == rest.npos && !parse_number(rest);
  return parse_gpus(is_type ? rest + ":1" : rest);
}

// -- names --------------------------------------------------------------------

std::optional<words> expand_hosts(std::string_view text) {
  words out;
  for (auto& name : split_outside_brackets(text))
    if (name.size() > 4'096 || !add_hosts(name, out))
      return std::nullopt;
  return out;
}

std::string compress_hosts(words names) {
  std::ranges::sort(names, {}, [](auto& name) {
    auto [prefix, digits] = cut_host(name);
    return std::tuple{prefix, digits.size(), digits};
  });
  words out;
  for (size_t i = 0; i < names.size();) {
    auto [prefix, digits] = cut_host(names[i++]);
    words numbers{digits};
    for (; !digits.empty() && i < names.size()
           && cut_host(names[i]).first == prefix;
         ++i)
      numbers.push_back(cut_host(names[i]).second);
    out.push_back(prefix + join_ranges(numbers));
  }
  return join_list(out);
}

std::string fill_file_pattern(std::string_view pattern,
                              const std::map<char, std::string>& values) {
  std::string out;
  if (pattern.find('\\') != pattern.npos) // A backslash disables patterns.
    return join_list(split_list(pattern, "\\"), "");
  for (size_t at = 0; (at = pattern.find('%')) != pattern.npos;) {
    out += pattern.substr(0, at);
    auto [width, rest] = cut_digits(pattern.substr(at + 1));
    auto value = rest.empty() ? values.end() : values.find(rest[0]);
    if (value == values.end()) {
      out += '%';
      pattern.remove_prefix(at
                            + (width.empty() && rest.starts_with('%') ? 2 : 1));
      continue;
    }
    auto is_number = std::string_view{"AaJjnst"}.find(rest[0]) != rest.npos;
    out += zero_padded(
      value->second,
      is_number ? std::min<uint64_t>(parse_number(width).value_or(0), 10) : 0);
    pattern = rest.substr(1);
  }
  return out.append(pattern);
}

} // namespace coppice::slurm
