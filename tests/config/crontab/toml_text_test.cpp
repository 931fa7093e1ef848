// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/toml_text.hpp"

#include "config/definitions/toml_value.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>

using namespace coppice;

CAF_TEST(a string has as few escapes as possible) {
  CAF_CHECK_EQUAL(toml_string("a 'b'"), "\"a 'b'\"");
  CAF_CHECK_EQUAL(toml_string("a \"b\""), "'a \"b\"'");
  CAF_CHECK_EQUAL(toml_string("'a' \\ b"), "\"'a' \\\\ b\"");
  CAF_CHECK_EQUAL(toml_string("a 'b' \\ c"), "'''a 'b' \\ c'''");
  CAF_CHECK_EQUAL(toml_string("a\nb\x1B"), "\"a\\nb\\u001B\"");
}

CAF_TEST(a comment is one line) {
  CAF_CHECK_EQUAL(toml_comment("# a"), "# a\n");
  CAF_CHECK_EQUAL(toml_comment("a\tb\nc\xE9"), "# a\tb\\x0Ac\\xE9\n");
}

CAF_TEST(any text comes back) {
  constexpr std::string_view characters = "'''\"\"\\a\n\t\r#=\x1B\x7F";
  std::minstd_rand rng{1};
  for (auto i = 0; i < 5'000; ++i) {
    std::string text;
    for (auto n = rng() % 8; n > 0; --n)
      text += characters[rng() % characters.size()];
    auto root = parse_toml(toml_comment(text) + toml_key(text) + " = "
                             + toml_string(text),
                           "t.toml");
    CAF_REQUIRE(root);
    CAF_CHECK_EQUAL(root.value().items.at(0).name, text);
    CAF_CHECK_EQUAL(root.value().items.at(0).text, text);
  }
}
