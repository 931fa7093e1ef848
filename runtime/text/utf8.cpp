// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/utf8.hpp"

#include <boost/locale/utf.hpp>

#include <cstdint>
#include <cstring>

namespace coppice {

namespace {

/// Returns whether *x* begins with eight ASCII characters.
bool starts_with_ascii_word(std::string_view x) noexcept {
  uint64_t word = 0;
  if (x.size() < sizeof(word))
    return false;
  std::memcpy(&word, x.data(), sizeof(word));
  return (word & 0x8080'8080'8080'8080) == 0;
}

} // namespace

utf8_character first_utf8(std::string_view x) noexcept {
  namespace utf = boost::locale::utf;
  auto rest = x.begin();
  auto point = utf::utf_traits<char>::decode(rest, x.end());
  if (point == utf::illegal || point == utf::incomplete)
    return {};
  return {point, static_cast<size_t>(rest - x.begin())};
}

size_t first_invalid_utf8(std::string_view x) noexcept {
  size_t pos = 0;
  while (pos < x.size()) {
    if (starts_with_ascii_word(x.substr(pos))) {
      pos += sizeof(uint64_t);
      continue;
    }
    if (static_cast<unsigned char>(x[pos]) < 0x80) {
      ++pos;
      continue;
    }
    auto n = first_utf8(x.substr(pos)).size;
    if (n == 0)
      break;
    pos += n;
  }
  return pos;
}

bool is_valid_utf8(std::string_view x) noexcept {
  return first_invalid_utf8(x) == x.size();
}

std::string to_valid_utf8(std::string_view x) {
  std::string out;
  out.reserve(x.size());
  while (!x.empty()) {
    auto n = first_utf8(x).size;
    out += n > 0 ? x.substr(0, n) : "\xEF\xBF\xBD";
    x.remove_prefix(n > 0 ? n : 1);
  }
  return out;
}

std::string_view utf8_prefix(std::string_view x, size_t max_size) noexcept {
  if (x.size() <= max_size)
    return x;
  auto n = max_size;
  while (n > 0 && (static_cast<unsigned char>(x[n]) & 0xC0) == 0x80)
    --n;
  return x.substr(0, n);
}

std::string clean_utf8(std::string_view x, size_t max_size) {
  // A character that this splits starts beyond the limit and is dropped.
  constexpr size_t longest_rest = 3;
  if (x.size() > max_size)
    x = x.substr(0, max_size + longest_rest);
  auto valid = to_valid_utf8(x);
  valid.resize(utf8_prefix(valid, max_size).size());
  return valid;
}

} // namespace coppice
