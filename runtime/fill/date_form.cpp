// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/date_form.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>

namespace coppice {

namespace {

/// Size of "date", and of "time".
constexpr size_t date_base_size = 4;

constexpr size_t max_shift_digits = 4;

constexpr size_t max_date_format = 64;

struct date_unit {
  std::string_view name;
  int32_t months;
  int32_t days;
  int64_t seconds;
};

constexpr std::array<date_unit, 7> date_units{{{"y", 12, 0, 0},
                                               {"mo", 1, 0, 0},
                                               {"w", 0, 7, 0},
                                               {"d", 0, 1, 0},
                                               {"h", 0, 0, 3'600},
                                               {"m", 0, 0, 60},
                                               {"s", 0, 0, 1}}};

bool has_date_base(std::string_view text) {
  return text.starts_with("date") || text.starts_with("time");
}

/// Returns the part of "- 1d" after the sign; empty if there is no sign.
std::string_view after_sign(std::string_view shift) {
  return shift.starts_with('-') || shift.starts_with('+')
           ? trim(shift.substr(1), space_or_tab)
           : std::string_view{};
}

size_t count_leading_digits(std::string_view x) {
  return std::min(x.find_first_not_of("0123456789"), x.size());
}

bool read_date_shift(std::string_view shift, date_form& out) {
  auto rest = after_sign(shift);
  auto digits = count_leading_digits(rest);
  auto unit
    = std::ranges::find(date_units, rest.substr(digits), &date_unit::name);
  // "date - 1m" is refused: the user means a month, but "m" is minutes.
  if (digits == 0 || digits > max_shift_digits || unit == date_units.end()
      || (out.base == "date" && unit->name == "m"))
    return false;
  auto count = parse_number<int32_t>(rest.substr(0, digits)).value_or(0);
  if (shift.starts_with('-'))
    count = -count;
  out.months = count * unit->months;
  out.days = count * unit->days;
  out.seconds = count * unit->seconds;
  return true;
}

/// Returns whether *x* is a `strftime` format whose fields give the same text
/// on every machine.
bool is_date_format(std::string_view x) {
  auto is_control = [](unsigned char c) { return c < ' '; };
  if (x.size() > max_date_format || x.find('%') == x.npos
      || std::ranges::any_of(x, is_control))
    return false;
  for (auto at = x.find('%'); at != x.npos; at = x.find('%', at + 1)) {
    std::string_view fields = "YymdejHIMSpFTRaAbBuwUWGVszZ%";
    if (x.substr(++at).starts_with('-')) {
      fields = "mdjHIMS";
      ++at;
    }
    if (at == x.size() || fields.find(x[at]) == fields.npos)
      return false;
  }
  return true;
}

} // namespace

std::optional<date_form> parse_date_form(std::string_view text) {
  if (!has_date_base(text))
    return std::nullopt;
  date_form out{text.substr(0, date_base_size)};
  out.format = out.base == "date" ? "%Y-%m-%d" : "%H:%M";
  auto rest = text.substr(date_base_size);
  auto colon = rest.find(':');
  if (colon != rest.npos)
    out.format = trim(rest.substr(colon + 1), space_or_tab);
  auto shift = trim(rest.substr(0, colon), space_or_tab);
  if (!is_date_format(out.format)
      || !(shift.empty() || read_date_shift(shift, out)))
    return std::nullopt;
  return out;
}

bool is_mistaken_date_form(std::string_view text) {
  if (!has_date_base(text) || parse_date_form(text))
    return false;
  auto rest = trim(text.substr(date_base_size), space_or_tab);
  auto has = [rest](const char* x) { return rest.find(x) != rest.npos; };
  if (rest.starts_with(':'))
    return std::ranges::any_of(std::array{"%", "YY", "yy", "HH"}, has);
  return count_leading_digits(after_sign(rest)) > 0;
}

} // namespace coppice
