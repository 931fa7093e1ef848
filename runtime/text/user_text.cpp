// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/user_text.hpp"

#include <boost/locale/encoding_utf.hpp>

#include <algorithm>
#include <optional>

namespace coppice {

namespace {

constexpr std::string_view little_endian_mark = "\xFF\xFE";

constexpr std::string_view big_endian_mark = "\xFE\xFF";

/// @pre *bytes* begin with one of the two marks.
std::optional<std::string> from_utf16(std::string_view bytes) {
  if (bytes.size() % 2 != 0)
    return std::nullopt;
  size_t high = bytes.starts_with(little_endian_mark) ? 1 : 0;
  auto byte = [=](size_t i) { return static_cast<unsigned char>(bytes[i]); };
  std::u16string units;
  for (size_t i = 2; i < bytes.size(); i += 2)
    units += static_cast<char16_t>(byte(i + high) << 8 | byte(i + 1 - high));
  namespace conv = boost::locale::conv;
  try {
    return conv::utf_to_utf<char>(units, conv::stop);
  } catch (const conv::conversion_error&) {
    return std::nullopt;
  }
}

} // namespace

result<std::string> read_user_text(std::string bytes, std::string_view name,
                                   nul_items list) {
  auto refuse = [name](const char* why) {
    return error{ec::invalid_argument, std::string{name} + why};
  };
  if (declares_utf16(bytes)) {
    if (auto text = from_utf16(bytes))
      return std::move(*text);
    return refuse(" has the byte order mark of UTF-16, but is not valid "
                  "UTF-16; save it as UTF-8");
  }
  // Read as UTF-8, these bytes would give errors that hide the cause, or
  // patterns that match nothing.
  if (list == nul_items::no && bytes.size() >= 2
      && (bytes[0] == '\0') != (bytes[1] == '\0'))
    return refuse(" has a NUL byte, as in UTF-16 without a byte order mark; "
                  "save it as UTF-8");
  bytes.erase(0, bytes.size() - without_byte_order_mark(bytes).size());
  return bytes;
}

bool declares_utf16(std::string_view bytes) {
  return bytes.starts_with(little_endian_mark)
         || bytes.starts_with(big_endian_mark);
}

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(mark) ? mark.size() : 0);
}

std::string convert_old_line_ends(std::string_view text) {
  std::string out{text};
  if (!out.contains('\n'))
    std::ranges::replace(out, '\r', '\n');
  return out;
}

} // namespace coppice
