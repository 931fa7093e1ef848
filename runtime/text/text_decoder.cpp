// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/text_decoder.hpp"

#include <boost/locale/utf.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

using utf8 = boost::locale::utf::utf_traits<char>;

constexpr uint32_t replacement = 0xFFFD;

void encode(uint32_t point, std::string& out) {
  utf8::encode(point, std::back_inserter(out));
}

} // namespace

void text_decoder::append(std::string_view bytes, std::string& out) {
  if (encoding_ == encoding::bytes) {
    out += bytes;
    return;
  }
  rest_ += bytes;
  constexpr size_t longest_mark = 3;
  if (encoding_ == encoding::unknown && rest_.size() >= longest_mark)
    detect();
  if (encoding_ != encoding::unknown)
    convert(out);
}

void text_decoder::finish(std::string& out) {
  if (encoding_ == encoding::unknown)
    detect();
  convert(out);
  if (high_ != 0 || !rest_.empty())
    encode(replacement, out);
}

void text_decoder::detect() {
  auto begins = [this](std::string_view mark) {
    auto found = rest_.starts_with(mark);
    if (found)
      rest_.erase(0, mark.size());
    return found;
  };
  // Our files begin with an ASCII character, with or without a byte order mark,
  // so a zero byte beside it means UTF-16.
  auto has_zero = [this](size_t at) {
    return rest_.size() >= 2 && rest_[at] == '\0' && rest_[1 - at] != '\0';
  };
  encoding_ = encoding::bytes;
  if (begins("\xEF\xBB\xBF"))
    return;
  if (begins("\xFF\xFE") || has_zero(1))
    encoding_ = encoding::utf16_le;
  else if (begins("\xFE\xFF") || has_zero(0))
    encoding_ = encoding::utf16_be;
}

void text_decoder::convert(std::string& out) {
  if (encoding_ == encoding::bytes) {
    out += std::exchange(rest_, {});
    return;
  }
  auto low_first = encoding_ == encoding::utf16_le;
  size_t i = 0;
  for (; i + 2 <= rest_.size(); i += 2) {
    auto a = static_cast<unsigned char>(rest_[i]);
    auto b = static_cast<unsigned char>(rest_[i + 1]);
    add(static_cast<char16_t>(low_first ? b << 8 | a : a << 8 | b), out);
  }
  rest_.erase(0, i);
}

void text_decoder::add(char16_t unit, std::string& out) {
  auto high = std::exchange(high_, 0);
  auto is_low = unit >= 0xDC00 && unit < 0xE000;
  if (high != 0 && is_low)
    return encode(0x10000u + ((high - 0xD800u) << 10) + (unit - 0xDC00u), out);
  if (high != 0)
    encode(replacement, out);
  if (unit >= 0xD800 && unit < 0xDC00)
    high_ = unit;
  else
    encode(is_low ? replacement : unit, out);
}

std::string decode_text(std::string_view bytes) {
  std::string result;
  text_decoder decoder;
  decoder.append(bytes, result);
  decoder.finish(result);
  return result;
}

std::string decode_lines(std::string_view bytes) {
  auto result = decode_text(bytes);
  if (result.find('\n') == std::string::npos)
    std::replace(result.begin(), result.end(), '\r', '\n');
  return result;
}

} // namespace coppice
