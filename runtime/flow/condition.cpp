// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/condition.hpp"

#include "runtime/spec/placeholders.hpp"
#include "runtime/spelling.hpp"

#include <array>
#include <charconv>
#include <compare>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// Longer ones come first, so that `<=` is not taken for `<`.
constexpr std::array<std::pair<std::string_view, comparison>, 6> signs{{
  {"==", comparison::equal},
  {"!=", comparison::unequal},
  {"<=", comparison::at_most},
  {">=", comparison::at_least},
  {"<", comparison::less},
  {">", comparison::greater},
}};

std::optional<double> to_number(const std::string& x) {
  auto value = 0.0;
  auto* end = x.data() + x.size();
  auto [stop, err] = std::from_chars(x.data(), end, value);
  return err == std::errc{} && stop == end ? std::optional{value}
                                           : std::nullopt;
}

} // namespace

result<condition> parse_condition(std::string_view text) {
  // The leftmost one counts, whichever it is.
  auto at = text.size();
  const std::pair<std::string_view, comparison>* found = nullptr;
  for (auto& sign : signs)
    if (auto i = text.find(sign.first); i < at) {
      at = i;
      found = &sign;
    }
  if (!found)
    return error{ec::invalid_argument,
                 in_quotes(text)
                   + " is not a comparison; write A == B, or use != < <= > >="};
  return condition{
    std::string{without_blanks(text.substr(0, at))}, found->second,
    std::string{without_blanks(text.substr(at + found->first.size()))}};
}

bool is_number(const std::string& x) {
  return to_number(x).has_value();
}

bool holds(const condition& x) {
  auto left = to_number(x.left);
  auto right = to_number(x.right);
  auto order = left && right ? *left <=> *right
                             : std::partial_ordering{x.left <=> x.right};
  switch (x.how) {
    case comparison::equal:
      return order == 0;
    case comparison::unequal:
      return order != 0;
    case comparison::less:
      return order < 0;
    case comparison::at_most:
      return order <= 0;
    case comparison::greater:
      return order > 0;
    case comparison::at_least:
      return order >= 0;
  }
  return false;
}

} // namespace coppice
