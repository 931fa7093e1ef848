// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/decimal.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <tuple>

namespace coppice {

namespace {

/// Removes a sign from the front, and returns 1 or -1.
int take_sign(std::string_view& text) {
  auto is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+'))
    text.remove_prefix(1);
  return is_negative ? -1 : 1;
}

std::string_view take_digits(std::string_view& text) {
  auto out = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(out.size());
  return out;
}

/// Parses what follows the digits: nothing, or something like `e-3`.
std::optional<int64_t> parse_exponent(std::string_view text) {
  if (text.empty())
    return 0;
  if (text[0] != 'e' && text[0] != 'E')
    return std::nullopt;
  text.remove_prefix(1);
  auto sign = take_sign(text);
  // With longer exponents, hashes such as 12e45678 would parse as numbers.
  constexpr size_t max_exponent_digits = 3;
  auto digits = take_digits(text);
  if (digits.empty() || digits.size() > max_exponent_digits || !text.empty())
    return std::nullopt;
  return sign * parse_number<int>(digits).value_or(0);
}

} // namespace

std::optional<decimal> decimal::parse(std::string_view text) {
  auto sign = take_sign(text);
  auto whole = take_digits(text);
  std::string digits{whole};
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    digits += take_digits(text);
  }
  auto exponent = parse_exponent(text);
  if (digits.empty() || !exponent)
    return std::nullopt;
  decimal out;
  auto first = digits.find_first_not_of('0');
  if (first == std::string::npos)
    return out;
  out.sign_ = sign;
  out.exponent_ = *exponent + std::ssize(whole) - static_cast<int64_t>(first);
  out.digits_ = digits.substr(first, digits.find_last_not_of('0') + 1 - first);
  return out;
}

std::strong_ordering decimal::operator<=>(const decimal& other) const {
  if (sign_ != other.sign_)
    return sign_ <=> other.sign_;
  auto size
    = std::tie(exponent_, digits_) <=> std::tie(other.exponent_, other.digits_);
  return sign_ < 0 ? 0 <=> size : size;
}

} // namespace coppice
