// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/text_decoder.hpp"

#include "runtime/text/utf8.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>

using namespace coppice;
using namespace std::string_literals;

namespace {

std::string in_pieces(const std::string& bytes, size_t size) {
  std::string result;
  text_decoder decoder;
  for (size_t i = 0; i < bytes.size(); i += size)
    decoder.append(std::string_view{bytes}.substr(i, size), result);
  decoder.finish(result);
  return result;
}

} // namespace

CAF_TEST(files of all editors say the same) {
  auto text = "id = \xC3\xBC\xF0\x9F\x8C\xB3\n"s;
  auto little = "i\0d\0 \0=\0 \0\xFC\0\x3C\xD8\x33\xDF\n\0"s;
  auto big = "\0i\0d\0 \0=\0 \0\xFC\xD8\x3C\xDF\x33\0\n"s;
  for (auto& bytes : {text, "\xEF\xBB\xBF" + text, little, "\xFF\xFE" + little,
                      big, "\xFE\xFF" + big}) {
    CAF_CHECK_EQUAL(decode_text(bytes), text);
    for (size_t size = 1; size < 5; ++size)
      CAF_CHECK_EQUAL(in_pieces(bytes, size), text);
  }
}

CAF_TEST(what is no text stays as it is or is replaced) {
  CAF_CHECK_EQUAL(decode_text(""), "");
  CAF_CHECK_EQUAL(decode_lines("a\rb\r"), "a\nb\n");
  CAF_CHECK_EQUAL(decode_lines("a\r\nb\r"), "a\r\nb\r");
  CAF_CHECK_EQUAL(decode_text("a"), "a");
  CAF_CHECK_EQUAL(decode_text("caf\xE9"), "caf\xE9");
  // Halves of surrogate pairs, and an extra byte.
  CAF_CHECK_EQUAL(decode_text("\xFF\xFE\x3C\xD8x\0\x33\xDF\x3C\xD8z"s),
                  "\xEF\xBF\xBDx\xEF\xBF\xBD\xEF\xBF\xBD");
}

CAF_TEST(pieces make no difference and what was decoded is valid) {
  std::minstd_rand rng{7};
  for (auto round = 0; round < 2'000; ++round) {
    std::string bytes = round % 2 == 0 ? "\xFF\xFE" : "\xFE\xFF";
    for (auto n = rng() % 30; n > 0; --n)
      bytes += static_cast<char>(rng());
    auto whole = decode_text(bytes);
    CAF_CHECK(is_valid_utf8(whole));
    CAF_CHECK_EQUAL(in_pieces(bytes, 1 + rng() % 5), whole);
  }
}
