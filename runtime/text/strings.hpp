// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

// -- numbers ------------------------------------------------------------------

/// Parses the number that *text* begins with, and removes it, even if it does
/// not fit into `T`. Accepts no blanks, no '+' and no "0x", and '-' only for
/// signed types.
/// @param format The base of an integer, or a `std::chars_format`.
template <class T>
std::optional<T> take_number(std::string_view& text, auto... format) {
  T x{};
  auto* begin = text.data();
  auto [end, code] = std::from_chars(begin, begin + text.size(), x, format...);
  text.remove_prefix(static_cast<size_t>(end - begin));
  return code == std::errc{} ? std::optional{x} : std::nullopt;
}

/// Parses all of *text* by the rules of `take_number`.
template <class T>
std::optional<T> parse_number(std::string_view text, auto... format) {
  auto x = take_number<T>(text, format...);
  return text.empty() ? x : std::nullopt;
}

/// Parses the beginning of *text* by the rules of `take_number`.
template <class T>
std::optional<T> leading_number(std::string_view text, auto... format) {
  return take_number<T>(text, format...);
}

/// Parses the beginning of *text* as C does: blanks and '+' may come first, no
/// number is 0, and one that does not fit becomes the nearest that does.
int64_t leading_c_integer(std::string_view text);

/// Parses and removes the beginning of *text* by the same rules. Also accepts
/// "0x".
double take_c_double(std::string_view& text);

/// Returns "1 task" or "2 tasks".
std::string plural(uint64_t n, std::string_view noun);

// -- parts --------------------------------------------------------------------

inline constexpr std::string_view space_or_tab = " \t";

inline constexpr std::string_view ascii_white_space = " \t\n\v\f\r";

/// Removes all *characters* from the beginning of *text*.
constexpr std::string_view trim_front(std::string_view text,
                                      std::string_view characters) {
  auto begin = text.find_first_not_of(characters);
  return text.substr(begin == text.npos ? text.size() : begin);
}

/// Removes all *characters* from both ends of *text*.
constexpr std::string_view trim(std::string_view text,
                                std::string_view characters) {
  text = trim_front(text, characters);
  return text.substr(0, text.find_last_not_of(characters) + 1);
}

/// Cuts *text* at each *separator*. Keeps empty parts, so there is at least
/// one.
std::vector<std::string_view> split(std::string_view text, char separator);

/// Cuts *text* at any of the *separators*, and leaves out empty parts.
std::vector<std::string_view> split_words(std::string_view text,
                                          std::string_view separators);

/// Returns the texts of *xs* with *separator* between them, empty ones too.
template <class Range, class F = std::identity>
std::string join(Range&& xs, std::string_view separator, F to_text = {}) {
  std::string out;
  std::string_view before;
  for (auto&& x : xs) {
    out.append(before).append(std::invoke(to_text, x));
    before = separator;
  }
  return out;
}

// -- case, of ASCII letters only ----------------------------------------------

constexpr char to_lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

constexpr char to_upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

std::string to_lower(std::string_view text);

std::string to_upper(std::string_view text);

bool equals_ignoring_case(std::string_view x, std::string_view y);

// -- escapes ------------------------------------------------------------------

/// Returns two hexadecimal digits in lower case for each byte.
std::string to_hex(std::string_view bytes);

/// Writes each byte as %XX, except for ASCII letters, digits and *marks*. The
/// default marks are those that have no meaning in a URL.
std::string percent_encode(std::string_view text,
                           std::string_view marks = "._-~");

struct percent_decoded {
  std::string text;
  /// A '%' without two hexadecimal digits after it has stayed as it was.
  bool has_stray_percent = false;
};

/// Replaces each %XX with its byte, and each '+' with *plus*.
percent_decoded percent_decode(std::string_view text, char plus = '+');

} // namespace coppice
