// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/duration.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>

namespace coppice {

namespace {

using std::chrono::milliseconds;

struct unit {
  std::string_view name;
  uint64_t ms;
};

/// Ordered from largest to smallest.
constexpr std::array<unit, 5> units{{{"d", 86'400'000},
                                     {"h", 3'600'000},
                                     {"m", 60'000},
                                     {"s", 1'000},
                                     {"ms", 1}}};

constexpr uint64_t max_ms = std::numeric_limits<int64_t>::max();

error bad_duration(std::string_view text, std::string_view why) {
  return {ec::invalid_argument,
          "'" + std::string{text} + "' is not a duration: " + std::string{why}
            + "; write whole numbers with units, e.g. 500ms, 10m or 1h30m"};
}

/// Removes the leading lowercase letters from *text* and returns them.
std::string_view take_unit(std::string_view& text) {
  size_t n = 0;
  while (n < text.size() && text[n] >= 'a' && text[n] <= 'z')
    ++n;
  auto name = text.substr(0, n);
  text.remove_prefix(n);
  return name;
}

std::string two_units(int64_t large, const char* large_name, int64_t small,
                      const char* small_name) {
  auto result = std::to_string(large) + large_name;
  if (small != 0)
    result += " " + std::to_string(small) + small_name;
  return result;
}

} // namespace

result<milliseconds> parse_duration(std::string_view text) {
  if (text.empty())
    return bad_duration(text, "it is empty");
  uint64_t sum = 0;
  auto next = units.begin();
  for (auto rest = text; !rest.empty();) {
    if (rest[0] < '0' || rest[0] > '9')
      return bad_duration(text, "a number is missing");
    auto number = take_number<uint64_t>(rest);
    if (!number)
      return bad_duration(text, "it is too long");
    auto n = *number;
    auto name = take_unit(rest);
    auto found = std::find_if(next, units.end(),
                              [=](const unit& x) { return x.name == name; });
    if (found == units.end())
      return bad_duration(text, name.empty()
                                  ? "a unit is missing (d, h, m, s or ms)"
                                  : "the units are d, h, m, s and ms, in this "
                                    "order and each at most once");
    if (n > (max_ms - sum) / found->ms)
      return bad_duration(text, "it is too long");
    sum += n * found->ms;
    next = found + 1;
    // `render_duration` puts a space between the parts.
    if (rest.size() > 1 && rest[0] == ' ')
      rest.remove_prefix(1);
  }
  return milliseconds{static_cast<int64_t>(sum)};
}

std::string format_duration(milliseconds x) {
  if (x.count() == 0)
    return "0s";
  std::string out;
  auto left = static_cast<uint64_t>(x.count());
  if (x.count() < 0) {
    out = "-";
    left = 0 - left; // The smallest number has no positive counterpart.
  }
  for (auto& u : units) {
    if (left >= u.ms)
      out += std::to_string(left / u.ms) + std::string{u.name};
    left %= u.ms;
  }
  return out;
}

std::string render_duration(int64_t ms) {
  ms = std::max<int64_t>(ms, 0);
  auto s = ms / 1000;
  if (ms < 1000)
    return std::to_string(ms) + "ms";
  if (s < 10)
    return std::to_string(s) + '.' + std::to_string(ms % 1000 / 100) + 's';
  if (s < 60)
    return std::to_string(s) + "s";
  if (s < 3600)
    return two_units(s / 60, "m", s % 60, "s");
  if (s < 86'400)
    return two_units(s / 3600, "h", s % 3600 / 60, "m");
  return two_units(s / 86'400, "d", s % 86'400 / 3600, "h");
}

milliseconds to_milliseconds(const google::protobuf::Duration& x) {
  using std::chrono::nanoseconds;
  using std::chrono::seconds;
  auto longest = std::chrono::duration_cast<seconds>(max_stated_duration);
  auto whole = std::clamp<int64_t>(x.seconds(), -10, longest.count() + 10);
  auto sum = nanoseconds{seconds{whole}} + nanoseconds{x.nanos()};
  return std::clamp(std::chrono::ceil<milliseconds>(sum), milliseconds{0},
                    max_stated_duration);
}

google::protobuf::Duration to_proto(milliseconds x) {
  google::protobuf::Duration result;
  result.set_seconds(x.count() / 1'000);
  result.set_nanos(static_cast<int32_t>(x.count() % 1'000) * 1'000'000);
  return result;
}

} // namespace coppice
