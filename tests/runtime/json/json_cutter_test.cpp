// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_cutter.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using items = std::vector<json_cutter::item>;

items cut(std::string_view text, size_t size = 1'000'000) {
  items result;
  json_cutter cutter;
  for (size_t i = 0; i < text.size(); i += size)
    cutter.append(text.substr(i, size), result);
  cutter.finish(result);
  return result;
}

/// Renders the pieces without blanks at the ends, which do not matter.
std::string shown(std::string_view text) {
  std::string result;
  for (auto& x : cut(text)) {
    auto end = x.text.find_last_not_of(" \t\r\n") + 1;
    result += std::to_string(x.line) + x.text.substr(0, end) + "|";
  }
  return result;
}

} // namespace

CAF_TEST(an object a line and a list are the same) {
  auto lines = shown("{\"a\":1}\n{\"b\":{}}\n");
  CAF_CHECK_EQUAL(lines, "1{\"a\":1}|2{\"b\":{}}|");
  CAF_CHECK_EQUAL(shown("[{\"a\":1},\n{\"b\":{}}]"), lines);
  CAF_CHECK_EQUAL(shown("{\"a\":1},\r\n  {\"b\":{}},\r\n"), lines);
  CAF_CHECK_EQUAL(shown("{\"a\":1} {\"b\":2}"), "1{\"a\":1}|1{\"b\":2}|");
  CAF_CHECK_EQUAL(shown("[]\n\n [ ] "), "");
}

CAF_TEST(an object may take several lines) {
  CAF_CHECK_EQUAL(
    shown("[\n  {\n \"a\": \"}{\\\"\",\n \"b\": [1,\n 2]\n  },\n"
          "{\"c\":\n{}}\n]\n"),
    "2{\n \"a\": \"}{\\\"\",\n \"b\": [1,\n 2]\n  }|7{\"c\":\n{}}|");
}

CAF_TEST(what is broken costs no other) {
  CAF_CHECK_EQUAL(shown("{\"a\":1\n{\"b\":2}\n"), "1{\"a\":1|2{\"b\":2}|");
  CAF_CHECK_EQUAL(shown("{\"a\":\"x\n{\"b\":2}\n"), "1{\"a\":\"x|2{\"b\":2}|");
  CAF_CHECK_EQUAL(shown("a,b\n{\"b\":2}\n"), "1a,b|2{\"b\":2}|");
  CAF_CHECK_EQUAL(shown("{\"a\":1}}\n{\"b\":2} x\n{\"c\":3}"),
                  "1{\"a\":1}}|2{\"b\":2}x|3{\"c\":3}|");
  // Nothing is reported about the lines after the error.
  CAF_CHECK_EQUAL(shown("{\n\"a\": \"x,\n\"b\": 1\n}\n{\"c\":3}"),
                  "1{\n\"a\": \"x,|5{\"c\":3}|");
}

CAF_TEST(a list without an end is no whole file) {
  CAF_CHECK_EQUAL(shown("\n[{\"a\":1},\n"), "2{\"a\":1}|2[|");
  CAF_CHECK_EQUAL(shown("{\"a\":"), "1{\"a\":|");
  CAF_CHECK_EQUAL(shown("{\"a\":1}]"), "1{\"a\":1}]|");
}

CAF_TEST(pieces make no difference) {
  std::minstd_rand rng{3};
  const std::string letters = "{}[]\",:\\ \nab";
  for (auto round = 0; round < 5'000; ++round) {
    std::string text;
    for (auto n = rng() % 40; n > 0; --n)
      text += letters[rng() % letters.size()];
    CAF_CHECK(cut(text, 1 + rng() % 4) == cut(text));
  }
}
