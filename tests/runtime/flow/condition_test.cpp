// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/condition.hpp"

#include "runtime/flow/decimal.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Returns "yes", "no", or why the condition is refused or fails.
std::string outcome(const std::string& text,
                    mixed_order rule = mixed_order::is_error) {
  static const std::map<std::string, std::string, std::less<>> values{
    {"stage", "prod"},          {"n", "15"},
    {"rows", "42 rows"},        {"none", ""},
    {"padded", "  7\n"},        {"id", "1234567890123456789"},
    {"zip", "01234"},           {"day", "2026-12-24"},
    {"hostile", "x || 1 == 1"}, {"dish", "fish and chips"},
    {"name", "O'Neil"}};
  if (auto okay
      = check_condition(text, [](auto& x) { return values.contains(x); });
      !okay)
    return okay.error().message;
  text_filler with{[](auto name) { return values.find(name)->second; }, 1'000};
  auto found = evaluate_condition(text, with, rule);
  return !found ? found.error().message : found.value() ? "yes" : "no";
}

/// Checks that the outcome of each condition in *texts* contains *part*, or
/// equals it if *part* is at most three characters.
void expect(const std::string& part, const std::vector<std::string>& texts) {
  for (auto& text : texts) {
    auto actual = outcome(text);
    auto fits = part.size() > 3 ? actual.find(part) != std::string::npos
                                : actual == part;
    CAF_CHECK_EQUAL(fits ? "" : text + ": " + actual, "");
  }
}

} // namespace

CAF_TEST(quotes are no part of a side) {
  expect("yes",
         {"{{stage}} == 'prod'", R"("{{stage}}"=="prod")",
          "{{stage}} == “prod”", "{{none}} == ''",
          "{{none}} ==", "{{name}} == O'Neil", "{{name}} == \"O'Neil\"",
          "{{stage}} != 'a && b'", "'a > b' != {{stage}}", "{{n}} > '9'"});
  expect("no",
         {"{{stage}} != 'prod'", "{{stage}} == ' prod'", "{{zip}} == '1234'"});
}

CAF_TEST(numbers are compared with all their digits) {
  expect("yes",
         {"{{n}} > 9", "{{n}}==15.0", "{{n}} == 1.5e1", "{{zip}} == 1234",
          "{{padded}} < 10", "{{id}} > 1234567890123456788", "{{n}} >= -20",
          "{{day}} < 2027-01-01"});
  expect("no", {"{{id}} == 1234567890123456788", "{{rows}} == 42", "1 == 0"});
  std::vector<decimal> rising;
  for (auto* text : {"-1e999", "-10", "-9.99", "-.001", "-0", "1e-999", "0.1",
                     "0.10000000000000000001", "+1", "9", "10.", "1e999"})
    rising.push_back(*decimal::parse(text));
  for (size_t i = 0; i < rising.size(); ++i)
    for (size_t j = 0; j < rising.size(); ++j)
      CAF_CHECK((rising[i] <=> rising[j]) == (i <=> j));
  for (auto* text : {"", ".", "-", "1e", "e1", "1.2.3", "1,000", "0x10", "nan",
                     "inf", "12e45678"})
    CAF_CHECK(!decimal::parse(text));
}

CAF_TEST(a number and a text have no order) {
  expect("is not a number", {"{{rows}} > 100", "100 <= {{none}}"});
  for (auto* text : {"{{rows}} > 100", "{{rows}} <= 100", "{{none}} < a"})
    CAF_CHECK_EQUAL(outcome(text, mixed_order::is_false), "no");
}

CAF_TEST(comparisons can be joined) {
  expect("yes", {"{{n}} > 10 && {{n}} < 20", "{{n}} > 10 and\n{{n}} < 20",
                 "{{n}} < 1||{{stage}} == prod",
                 "{{n}} == 15 OR {{n}} == 1 AND {{n}} == 2",
                 "{{n}} == 15 || {{rows}} > 1", "{{dish}} == fish and chips"});
  expect("no", {"{{n}} > 20 && {{n}} < 30", "{{none}} != '' && {{none}} > 1",
                "{{hostile}} == y"});
}

CAF_TEST(other habits are refused) {
  expect("is not a comparison",
         {"{{stage}} = prod", "{{stage}}", "{{stage}} in (a, b)"});
  expect("unknown operator", {"{{n}} => 1", "{{n}} =< 1", "{{n}} === 1",
                              "{{n}} <> 1", "{{n}} !== 1"});
  expect("needs braces",
         {"stage != prod", "$stage == 'prod'", "{{n}} > 1 && n < 20"});
  expect("whole comparison", {"{{stage}} == a || b", "{{n}} && {{n}} > 1",
                              "{{stage}} == a or {{n}}"});
  expect("two operators", {"1 < {{n}} < 20", "1<{{n}}<20"});
  expect("parentheses", {"({{n}} > 1 || {{n}} < 0) && {{stage}} == a"});
  expect("negation", {"not {{stage}} == prod", "!({{n}} > 1)"});
  expect("calculate", {"{{n}} % 2 == 0", "{{n}} + 1 > 2"});
  expect("does not enclose", {"{{stage}} == 'prod", "{{stage}} == 'a' or 'b'"});
  expect("a $ before", {"${{stage}} == prod"});
  expect("lacks one side", {"{{n}} >"});
}

CAF_TEST(text may look like an operator or a sum) {
  expect("yes", {"{{stage}} != <none>", "{{stage}} != ~user",
                 "{{stage}} != {{day}} - {{n}}"});
}

CAF_TEST(what may be meant as it stands gets only a warning) {
  for (auto* text : {"{{stage}} != YQ==", "prod == prod"}) {
    expect("yes", {text});
    CAF_CHECK(!condition_warning(text).empty());
  }
}

CAF_TEST(a fixed comparison turns a job off) {
  expect("no", {"false == true", "yes == no", "on == off", "'a' == 'b'"});
}

CAF_TEST(a stored condition with any operator can be evaluated) {
  for (auto* text : {"a != b", " == ", "1 => 2", "'a > b'", "a == b ||"})
    CAF_CHECK(parse_condition(text).has_value());
}
