// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/strings.hpp"

#include "runtime/text/name_rule.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice {

int64_t leading_c_integer(std::string_view text) {
  return std::strtoll(std::string{text}.c_str(), nullptr, 10);
}

double take_c_double(std::string_view& text) {
  const std::string terminated{text};
  char* end = nullptr;
  auto x = std::strtod(terminated.c_str(), &end);
  text.remove_prefix(static_cast<size_t>(end - terminated.c_str()));
  return x;
}

std::string plural(uint64_t n, std::string_view noun) {
  return (std::to_string(n) + ' ').append(noun).append(n == 1 ? "" : "s");
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  for (size_t end = 0; end != text.npos; text.remove_prefix(end + 1)) {
    end = text.find(separator);
    out.push_back(text.substr(0, end));
  }
  return out;
}

std::vector<std::string_view> split_words(std::string_view text,
                                          std::string_view separators) {
  std::vector<std::string_view> out;
  while (!(text = trim_front(text, separators)).empty()) {
    out.push_back(text.substr(0, text.find_first_of(separators)));
    text.remove_prefix(out.back().size());
  }
  return out;
}

std::string to_lower(std::string_view text) {
  std::string out{text};
  for (auto& c : out)
    c = to_lower(c);
  return out;
}

std::string to_upper(std::string_view text) {
  std::string out{text};
  for (auto& c : out)
    c = to_upper(c);
  return out;
}

bool equals_ignoring_case(std::string_view x, std::string_view y) {
  return std::ranges::equal(
    x, y, [](char a, char b) { return to_lower(a) == to_lower(b); });
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  out.reserve(2 * bytes.size());
  for (auto c : bytes) {
    out += digits[static_cast<unsigned char>(c) / 16];
    out += digits[static_cast<unsigned char>(c) % 16];
  }
  return out;
}

std::string percent_encode(std::string_view text, std::string_view marks) {
  std::string out;
  for (auto c : text)
    if (is_name({&c, 1}, 1, marks))
      out += c;
    else
      out.append("%").append(to_upper(to_hex({&c, 1})));
  return out;
}

percent_decoded percent_decode(std::string_view text, char plus) {
  percent_decoded out;
  out.text.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    auto c = text[i] == '+' ? plus : text[i];
    if (c == '%') {
      auto digits = text.substr(i + 1, 2);
      if (auto byte = parse_number<uint8_t>(digits, 16);
          byte && digits.size() == 2) {
        c = static_cast<char>(*byte);
        i += 2;
      } else {
        out.has_stray_percent = true;
      }
    }
    out.text += c;
  }
  return out;
}

} // namespace coppice
