// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/strings.hpp"

#include <caf/test/unit_test.hpp>

#include <limits>
#include <string>
#include <vector>

using namespace coppice;

CAF_TEST(a number is all of the text) {
  CAF_CHECK(parse_number<int>("-007") == -7);
  CAF_CHECK(parse_number<uint8_t>("255") == 255);
  CAF_CHECK(parse_number<uint8_t>("fF", 16) == 255);
  CAF_CHECK(parse_number<double>("1e3") == 1000.0);
  CAF_CHECK(!parse_number<double>("1e3", std::chars_format::fixed));
  for (auto* text : {"", "256", "-1", "+1", " 1", "1 ", "1.0", "0x1"})
    CAF_CHECK(!parse_number<uint8_t>(text));
}

CAF_TEST(a number may be followed by more) {
  CAF_CHECK(leading_number<int>("12 kB") == 12);
  CAF_CHECK(!leading_number<int>("kB"));
  std::string_view text = "12.256x";
  CAF_CHECK(take_number<uint8_t>(text) == 12 && text == ".256x");
  CAF_CHECK(!take_number<uint8_t>(text) && text == ".256x");
  text.remove_prefix(1);
  CAF_CHECK(!take_number<uint8_t>(text) && text == "x");
}

CAF_TEST(the rules of C accept more) {
  CAF_CHECK(leading_c_integer("\t+12x") == 12);
  CAF_CHECK(leading_c_integer("x") == 0);
  CAF_CHECK(leading_c_integer("-99999999999999999999")
            == std::numeric_limits<int64_t>::min());
  std::string_view text = " +0x10%";
  CAF_CHECK(take_c_double(text) == 16.0 && text == "%");
}

CAF_TEST(only one of something has no plural) {
  CAF_CHECK(plural(0, "task") == "0 tasks");
  CAF_CHECK(plural(1, "task") == "1 task");
}

CAF_TEST(only the given characters are trimmed) {
  CAF_CHECK(trim(" \ta b\n ", space_or_tab) == "a b\n");
  CAF_CHECK(trim_front(" a ", space_or_tab) == "a ");
  CAF_CHECK(trim(" \r\n", ascii_white_space).empty());
}

CAF_TEST(parts may be empty but words may not) {
  using views = std::vector<std::string_view>;
  CAF_CHECK((split(",a,,b,", ',') == views{"", "a", "", "b", ""}));
  CAF_CHECK(split("", ',').size() == 1);
  CAF_CHECK((split_words(",a, b,", ", ") == views{"a", "b"}));
  CAF_CHECK(split_words("", ",").empty());
  CAF_CHECK(join(split(",a,,b,", ','), "; ") == "; a; ; b; ");
  CAF_CHECK(join(views{}, ",").empty());
  auto digits = [](int x) { return std::to_string(x); };
  CAF_CHECK(join(std::vector{1, 2}, "-", digits) == "1-2");
}

CAF_TEST(only ASCII letters change their case) {
  CAF_CHECK(to_lower("@AZ[\u00C4") == "@az[\u00C4");
  CAF_CHECK(to_upper("`az{\u00E4") == "`AZ{\u00E4");
  CAF_CHECK(equals_ignoring_case("GZip", "gziP"));
  CAF_CHECK(!equals_ignoring_case("gzip", "gzip2"));
  CAF_CHECK(!equals_ignoring_case("[", "{"));
}

CAF_TEST(every byte survives percent escapes) {
  CAF_CHECK(to_hex("\x01\xAB") == "01ab");
  CAF_CHECK(percent_encode("a1~/ +\xFC") == "a1~%2F%20%2B%FC");
  CAF_CHECK(percent_encode("a/~", "/") == "a/%7E");
  std::string all;
  for (auto i = 0; i < 256; ++i)
    all += static_cast<char>(i);
  auto back = percent_decode(percent_encode(all), ' ');
  CAF_CHECK(back.text == all && !back.has_stray_percent);
  CAF_CHECK(percent_decode("a+%2b").text == "a++");
  CAF_CHECK(percent_decode("a+%2b", ' ').text == "a +");
}

CAF_TEST(a stray percent sign stays and is reported) {
  for (auto* text : {"%", "%4", "%4g", "%-1", "%+1", "% 1"}) {
    auto x = percent_decode(text);
    CAF_CHECK(x.text == text && x.has_stray_percent);
  }
  CAF_CHECK(percent_decode("%%41").text == "%A");
}
