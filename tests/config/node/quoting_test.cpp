// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/quoting.hpp"

#include "config/node/command_words.hpp"
#include "config/node/settings.hpp"

#include <caf/test/dsl.hpp>

#include <chrono>
#include <cstdlib>
#include <random>
#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Returns the setting of a line with *value*.
setting read(const std::string& value) {
  auto all = parse_settings("a = " + value + "\n", "f.conf");
  CAF_REQUIRE(all);
  CAF_REQUIRE_EQUAL(all.value().size(), 1u);
  return all.value()[0];
}

} // namespace

CAF_TEST(quotes around a whole value are no part of it) {
  CAF_CHECK_EQUAL(read("\"a b\"").value, "a b");
  CAF_CHECK_EQUAL(read("'a \"b\"'").value, "a \"b\"");
  CAF_CHECK_EQUAL(read("“a b”").value, "a b");
  CAF_CHECK_EQUAL(read(R"("a \"b\" c:\\d\e")").value, R"(a "b" c:\d\e)");
  for (auto text : {"\"a\" \"b\"", "don't", "5\" or 6\"", "\"a"})
    CAF_CHECK_EQUAL(read(text).value, text);
  CAF_CHECK_EQUAL(read("\"a b\"").written, "\"a b\"");
}

CAF_TEST(a comment begins behind a blank and outside of quotes) {
  CAF_CHECK_EQUAL(read("x # y").value, "x");
  CAF_CHECK_EQUAL(read("x#y").value, "x#y");
  CAF_CHECK_EQUAL(read("'x #y' # z").value, "x #y");
  CAF_CHECK_EQUAL(read("sh -c 'echo \"# 1\" # 2' # 3").value,
                  "sh -c 'echo \"# 1\" # 2'");
  CAF_CHECK_EQUAL(read("--x='a #b' # c").value, "--x='a #b'");
  CAF_CHECK_EQUAL(read("don't # isn't").value, "don't");
}

CAF_TEST(a comment that may be a part of the value is doubted) {
  CAF_CHECK_EQUAL(read("abc #1").value, "abc");
  CAF_CHECK(read("abc #1").doubt.find("'#1'") != std::string::npos);
  for (auto text : {"abc # 1", "abc #", "abc ## 1", "'abc #1'"})
    CAF_CHECK_EQUAL(read(text).doubt, "");
  auto all = parse_settings("#a = 1\n[b]\nc = d #e\n", "f.conf");
  CAF_REQUIRE(all);
  auto doubts = doubts_about(all.value());
  CAF_REQUIRE_EQUAL(doubts.size(), 1u);
  CAF_CHECK(doubts[0].starts_with("f.conf:3: b.c: "));
}

CAF_TEST(blanks that were copied from pages are blanks) {
  CAF_CHECK_EQUAL(read("\xC2\xA0x\xE2\x80\xAF").value, "x");
  CAF_CHECK_EQUAL(read("x\xC2\xA0# y").value, "x");
  CAF_CHECK_EQUAL(read("5\xC2\xA0km").value, "5\xC2\xA0km");
  auto words = parse_words("a\xC2\xA0 b");
  CAF_REQUIRE(words);
  CAF_CHECK(words.value() == (std::vector<std::string>{"a", "b"}));
}

CAF_TEST(a tilde is the home folder) {
  auto before = std::string{std::getenv("HOME") ? std::getenv("HOME") : ""};
  setenv("HOME", "/h", 1);
  CAF_CHECK_EQUAL(read("~/x").value, "/h/x");
  CAF_CHECK_EQUAL(read("~x/~/y").value, "~x/~/y");
  auto words = parse_words("~/x a~/b '~/c'");
  CAF_REQUIRE(words);
  CAF_CHECK(words.value() == (std::vector<std::string>{"/h/x", "a~/b", "~/c"}));
  setenv("HOME", before.c_str(), 1);
}

CAF_TEST(words are taken apart as a shell does) {
  auto words
    = [](const std::string& text) { return parse_words(text).value(); };
  using list = std::vector<std::string>;
  CAF_CHECK(words("  a  b\tc ") == (list{"a", "b", "c"}));
  CAF_CHECK(words(R"(a' b'"c \"d" '' \  e\\)")
            == (list{R"(a bc "d)", "", " ", R"(e\)"}));
  CAF_CHECK(words(R"('\n' "\n")") == (list{R"(\n)", R"(\n)"}));
  CAF_CHECK(words("").empty());
  CAF_CHECK(!parse_words("\"a"));
}

CAF_TEST(words that were joined come apart again) {
  using list = std::vector<std::string>;
  CAF_CHECK_EQUAL(join_words({"a", "b c", "don't", "~/d", ""}),
                  "a 'b c' \"don't\" '~/d' ''");
  constexpr std::string_view characters = "'\"\\ a~\n$`{“";
  std::minstd_rand rng{1};
  for (auto i = 0; i < 5'000; ++i) {
    list words(rng() % 4);
    for (auto& word : words)
      for (auto n = rng() % 6; n > 0; --n)
        word += characters[rng() % characters.size()];
    auto again = parse_words(join_words(words));
    CAF_REQUIRE(again);
    CAF_CHECK(again.value() == words);
  }
}

CAF_TEST(long lines cost no more than short ones) {
  // In quadratic time this would take hours.
  for (std::string part : {"“ ", "' ", "\" ", "\"\\\" ", "x='", "\xC2\xA0"}) {
    std::string line;
    while (line.size() < 1'000'000)
      line += part;
    CAF_CHECK(find_comment(line) == line.size());
    CAF_CHECK(trim(line).size() <= line.size());
    static_cast<void>(parse_words(line));
  }
}
