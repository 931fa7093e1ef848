// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_list.hpp"

#include "runtime/text/user_text.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace std::string_literals;

namespace {

std::string joined_items(const proto::Split& x) {
  std::string out;
  for (auto& item : x.items())
    out += item + "|";
  return x.count() > 0 ? std::to_string(x.count()) : out;
}

std::string items_of_file(const std::string& bytes) {
  proto::Split x;
  auto text = read_user_text(bytes, "", nul_items::yes).value();
  return read_items(text, x) ? joined_items(x) : "refused";
}

std::string items_of_job(const std::string& text) {
  auto x = parse_split(text);
  return x ? joined_items(x.value()) : "refused";
}

} // namespace

CAF_TEST(files and jobs read lists alike) {
  for (auto* read : {items_of_file, items_of_job}) {
    for (auto& x :
         {"a\nb"s, "a\r\n\r\nb\r\n"s, "a\rb\r"s, "\nb"s.insert(0, "\uFEFFa"),
          "a\0b\0"s, "a\0b"s, "a\0b\0\n"s, "\uFEFFa\0b\0"s})
      CAF_CHECK_EQUAL(read(x), "a|b|");
    CAF_CHECK_EQUAL(read(" a\n \t\n\tb "), " a|\tb |");
    CAF_CHECK_EQUAL(read("a\nb\0c\n\0"s), "a\nb|c\n|");
    for (auto& x : {""s, "\r\n"s, "\0"s, "\uFEFF"s})
      CAF_CHECK_EQUAL(read(x), "");
    for (auto& x : {"a\n\xFC"s, "aa\nb\0c\nd\n"s, "a\0\n\0b\0"s, "\0a\0\r\0b"s})
      CAF_CHECK_EQUAL(read(x), "refused");
  }
}

CAF_TEST(a file with a byte order mark may have NUL items too) {
  CAF_CHECK_EQUAL(items_of_file("\xFF\xFE"s + "a\0\0\0b\0"s), "a|b|");
}

CAF_TEST(a job is also split by a number) {
  CAF_CHECK_EQUAL(items_of_job(" 3\n"), "3");
  CAF_CHECK_EQUAL(items_of_job("3\n4\n  "), "3|4|");
  CAF_CHECK_EQUAL(items_of_job("10000001"), "refused");
  CAF_CHECK_EQUAL(items_of_job("99999999999999999999"), "refused");
}

CAF_TEST(the items of a JSON list stay as written) {
  CAF_CHECK_EQUAL(
    items_of_job(
      R"([1234567890123456789, 3.10, 1e999, "", "\u00fc,", {"z": [1.0], "a": null}])"),
    "1234567890123456789|3.10|1e999||\u00FC,|{\"z\":[1.0],\"a\":null}|");
  CAF_CHECK_EQUAL(items_of_job(R"(['a"', {b: 'c',}, 1.50,])"),
                  R"(a"|{"b":"c"}|1.50|)");
  CAF_CHECK_EQUAL(items_of_job("[ ]"), "");
  for (auto* x : {"[1", "[a]", "[1] 2", R"(["\uD800"])"})
    CAF_CHECK_EQUAL(items_of_job(x), "refused");
}
