// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/user_text.hpp"

#include "runtime/text/utf8.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>

using namespace coppice;
using namespace std::string_literals;

namespace {

const auto little_endian = "i\0d\0 \0=\0 \0\xFC\0\x3C\xD8\x33\xDF\n\0"s;

const auto big_endian = "\0i\0d\0 \0=\0 \0\xFC\xD8\x3C\xDF\x33\0\n"s;

std::string text_or_refusal(const std::string& bytes) {
  auto text = read_user_text(bytes, "'f'");
  return text ? text.value() : text.error().message;
}

} // namespace

CAF_TEST(files of all editors say the same) {
  auto text = "id = \xC3\xBC\xF0\x9F\x8C\xB3\n"s;
  for (auto& bytes : {text, "\xEF\xBB\xBF" + text, "\xFF\xFE" + little_endian,
                      "\xFE\xFF" + big_endian})
    CAF_CHECK(text_or_refusal(bytes) == text);
  for (auto* mark : {"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"})
    CAF_CHECK(text_or_refusal(mark).empty());
}

CAF_TEST(wide text without a mark is refused unless it may be a list) {
  for (auto& bytes : {little_endian, big_endian}) {
    CAF_CHECK(text_or_refusal(bytes)
              == "'f' has a NUL byte, as in UTF-16 without a byte order mark; "
                 "save it as UTF-8");
    CAF_CHECK(read_user_text(bytes, "", nul_items::yes).value() == bytes);
  }
}

CAF_TEST(damaged wide text is refused) {
  // Halves of surrogate pairs, and an extra byte.
  for (auto& rest : {"\x3C\xD8x\0"s, "\x33\xDF"s, "\x3C\xD8"s, "a\0z"s})
    CAF_CHECK(text_or_refusal("\xFF\xFE" + rest)
              == "'f' has the byte order mark of UTF-16, but is not valid "
                 "UTF-16; save it as UTF-8");
}

CAF_TEST(other bytes are left to the parser) {
  for (auto& bytes : {""s, "a"s, "caf\xE9"s, "ab\0"s})
    CAF_CHECK(text_or_refusal(bytes) == bytes);
}

CAF_TEST(carriage returns end lines only where no line feeds do) {
  CAF_CHECK(convert_old_line_ends("a\rb\r") == "a\nb\n");
  CAF_CHECK(convert_old_line_ends("a\r\nb\r") == "a\r\nb\r");
}

CAF_TEST(what was converted is valid) {
  std::minstd_rand rng{7};
  for (auto round = 0; round < 2'000; ++round) {
    std::string bytes = round % 2 == 0 ? "\xFF\xFE" : "\xFE\xFF";
    for (auto n = rng() % 30; n > 0; --n)
      bytes += static_cast<char>(rng());
    CAF_CHECK(is_valid_utf8(text_or_refusal(bytes)));
  }
}
