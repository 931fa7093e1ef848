// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/printable.hpp"

#include "runtime/text/utf8.hpp"

#include <array>
#include <cstdint>
#include <cstdio>

namespace coppice {

namespace {

/// Returns whether a character changes the writing direction, or is a separator
/// that some terminals treat as a line end.
bool changes_direction(uint32_t x) {
  return x == 0x061C || x == 0x200E || x == 0x200F
         || (x >= 0x2028 && x <= 0x202E) || (x >= 0x2066 && x <= 0x2069);
}

std::string format_as_hex(const char* format, uint32_t x) {
  std::array<char, 16> buffer{};
  std::snprintf(buffer.data(), buffer.size(), format, x);
  return buffer.data();
}

void append_printable(std::string& out, std::string_view bytes,
                      uint32_t point) {
  if (point == '\n')
    out += "\\n";
  else if (point == '\t')
    out += "\\t";
  else if (point == '\r')
    out += "\\r";
  else if (point < 0x20 || (point >= 0x7F && point < 0xA0))
    out += format_as_hex("\\x%02X", point);
  else if (changes_direction(point))
    out += format_as_hex("\\u{%04X}", point);
  else
    out += bytes;
}

} // namespace

std::string printable(std::string_view text) {
  std::string result;
  result.reserve(text.size());
  while (!text.empty()) {
    auto x = first_utf8(text);
    if (x.size == 0) {
      result += format_as_hex("\\x%02X", static_cast<unsigned char>(text[0]));
      text.remove_prefix(1);
      continue;
    }
    append_printable(result, text.substr(0, x.size), x.point);
    text.remove_prefix(x.size);
  }
  return result;
}

} // namespace coppice
