// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/toml_value.hpp"

#include "config/definitions/toml_limits.hpp"
#include "runtime/text/user_text.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// Returns 50,000 copies of *x*.
std::string repeated(const std::string& x) {
  std::string out;
  for (auto i = 0; i < 50'000; ++i)
    out += x;
  return out;
}

/// Parses TOML and returns its first value as text, or the error message.
std::string first_value(const std::string& text) {
  auto x = parse_toml(text, "f");
  return x ? x.value().items.at(0).text : x.error().message;
}

} // namespace

CAF_TEST(scalars become text without loss) {
  for (std::string x :
       {"-3", "1.0", "3.14159265", "true", "2026-12-25", "06:00:00",
        "2026-12-25T06:00:00+01:00", "2026-12-25T06:00:00Z"})
    CAF_CHECK_EQUAL(first_value("a = " + x), x);
  CAF_CHECK_EQUAL(first_value("a = \"\"\"x\\\n  \u00FC\"\"\""), "x\u00FC");
}

CAF_TEST(numbers and dates stay as written wherever they stand) {
  for (std::string x : {"12345.67", "3.10", "1e3", "-0.0", "6.02E+23", "inf",
                        "0.1234567890123456789012", "06:00:00.50",
                        "2026-12-25 06:00:00+00:00"}) {
    CAF_CHECK_EQUAL(first_value("a = " + x + " # b\r\n"), x);
    auto marked = read_user_text("\uFEFF\uFEFFa=" + x, "f").value();
    CAF_CHECK_EQUAL(first_value(marked), x);
    auto all = parse_toml(
      "z = 1.5\n\t\"\u00FC\" = ['\U0001F600', " + x + " ,{b=" + x + "}]", "f");
    auto& list = all.value().items.at(1).items;
    CAF_CHECK_EQUAL(list.at(1).text, x);
    CAF_CHECK_EQUAL(list.at(2).items.at(0).text, x);
  }
}

CAF_TEST(a number is decimal and has no separators) {
  for (auto* x : {"a = 1_000", "a = 0x3E8", "a = 0o1750", "a = +1000"})
    CAF_CHECK_EQUAL(first_value(x), "1000");
  CAF_CHECK_EQUAL(first_value("a = +1_000.50"), "1000.50");
}

CAF_TEST(deep nesting of every form is refused) {
  auto key = repeated("a.") + "a";
  for (auto& x : {"a = " + repeated("["), "a = " + repeated("{a = "),
                  key + " = 1", "[" + key + "]", "[[" + key + "]]",
                  repeated("'a' . ") + "a = 1", "a = {b = [], " + key + " = 1}",
                  R"(a = ['\', """x"""", {)" + key + " = 1}]"})
    CAF_CHECK_EQUAL(first_value("# it's\n" + x),
                    "f:2: is nested more than 16 levels deep");
}

CAF_TEST(strings and comments and numbers are not nesting) {
  auto marks = repeated("[{.");
  for (std::string quote : {"'", "\"", "'''", "\"\"\""})
    CAF_CHECK(first_value("a = " + quote + marks + quote + " #" + marks)
              == marks);
  CAF_CHECK(parse_toml("a = [\n" + repeated("1.5, ") + "]", "f"));
}

CAF_TEST(each limit admits its value and not one more) {
  auto text = "[a.b]\nc.d = [1.5, 2]\n[[e]]\n";
  CAF_CHECK(!find_toml_excess(text, {2, 5, 3}));
  CAF_CHECK(find_toml_excess(text, {1, 5, 3}));
  CAF_CHECK(find_toml_excess(text, {2, 4, 3}));
  CAF_CHECK(find_toml_excess(text, {2, 5, 2}));
}

CAF_TEST(another encoding is named with its line) {
  for (std::string x : {"a = '\xFC'", "a = \"\xFC\"", "# \xFC", "[\xFC]"})
    CAF_CHECK_EQUAL(first_value("\n" + x),
                    "f:2: is not valid UTF-8; save the file as UTF-8");
}

CAF_TEST(syntax errors are named with their line) {
  for (std::string x :
       {"[=", "a = [}", "\u00FC = 1", "a = 99999999999999999999"})
    CAF_CHECK(first_value("\n" + x).starts_with("f:2: is not valid TOML: "));
}
