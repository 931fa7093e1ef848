// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/text_filler.hpp"

#include "runtime/fill/request_body.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/spec/split_spec.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

using pass = text_filler::pass;

/// Returns a request task with *text* as its path if *text* begins with '/',
/// and as its body otherwise. Each `$` becomes the placeholder *name*.
proto::TaskSpec request(const std::string& text, const std::string& name) {
  std::string written;
  for (auto c : text)
    written += c == '$' ? "{{" + name + "}}" : std::string{c};
  proto::TaskSpec x;
  x.set_kind("request");
  x.mutable_request()->set_method("POST");
  x.mutable_request()->set_path(text.starts_with('/') ? written : "/s/w");
  x.mutable_request()->set_body(text.starts_with('/') ? "" : written);
  return x;
}

std::string filled_request(proto::TaskSpec x, const std::string& value,
                           pass which) {
  if (!text_filler{[&](auto) { return value; }, 1'000}.fill_payload(x, which))
    return "refused";
  if (which == pass::job) {
    x.mutable_split()->add_items(value);
    if (!check_split(x, 1'000))
      return "refused";
    x = split_spec{x}.piece(0);
  }
  if (!check_sendable(x.request()))
    return "refused";
  return x.request().body().empty() ? x.request().path() : x.request().body();
}

/// Checks that filling *value* into *text* gives *wanted*: in a plain job, in a
/// distributed job, and as the item of a piece.
void check(const std::string& text, const std::string& value,
           const std::string& wanted) {
  for (auto& got : {filled_request(request(text, "v"), value, pass::only),
                    filled_request(request(text, "v"), value, pass::job),
                    filled_request(request(text, "item"), value, pass::job)})
    CAF_CHECK_EQUAL(got, wanted);
}

} // namespace

CAF_TEST(a value adds nothing to a path) {
  check("/s/w/$?q=$", "a/ &%\r\n",
        "/s/w/a%2F%20%26%25%0D%0A?q=a%2F%20%26%25%0D%0A");
  for (auto* value : {".", "..", "../a", "a\\.."})
    check("/s/w/$/x", value, "refused");
  for (auto* text : {"/s/w/$$", "/s/w/.$?a", "/s/w/%2E$/"})
    check(text, ".", "refused");
  check("/s/w/..$/", "", "refused");
  check("/s/w/%$", "2e", "refused");
}

CAF_TEST(a bad item fails only its piece) {
  auto x = request("/s/w/$", "item");
  x.mutable_split()->add_items("..");
  x.mutable_split()->add_items("a");
  CAF_CHECK(check_split(x, 1'000));
  CAF_CHECK(check_sendable(split_spec{x}.piece(1).request()));
  auto first = check_sendable(split_spec{x}.piece(0).request());
  CAF_CHECK(!first && first.error().message.starts_with("a value puts '..'"));
}

CAF_TEST(harmless dots stay) {
  check("/s/w/../a$/.$?q=/$", "..", "/s/w/../a../...?q=/..");
  check("/s/w/$", "./a", "/s/w/.%2Fa");
  check("/s/w/$", "%2e", "/s/w/%252e");
}

CAF_TEST(a value ends no string of JSON) {
  check("\n {\"\\\"$\": 1}", "\"\\\n\1{{v}}",
        "\n "
        R"({"\"\"\\\n\u0001{{v}}": 1})");
  check(R"({"a": "\$"})", "\"", "refused");
}

CAF_TEST(a value outside of strings is one JSON value) {
  check(R"({"a": $})", R"({"b": [1, "c"]})", R"({"a": {"b": [1, "c"]}})");
  check(R"({"a": $})", R"(1, "b": 2)", R"({"a": "1, \"b\": 2"})");
  check("[0, $]", "1, 2", R"([0, "1, 2"])");
  check("[0, $]", "", R"([0, ""])");
  check("[$]", "1, 2", "[1, 2]");
  check("[$]", "1], [2", R"(["1], [2"])");
  check("[1.$]", "05", "[1.05]");
  check("[1.$]", "0, 5", "refused");
  check(R"({"a": 1, $})", R"("b": 2)", "refused");
  check("{}\n{\"a\": $}", "[1]", "{}\n{\"a\": [1]}");
}

CAF_TEST(other bodies are plain text) {
  check("$", R"({"a": "b"})", R"({"a": "b"})");
  check("x=\"$\" {{{{", "\"", "x=\"\"\" {{");
  check("[x] {} $", "a: b", "[x] {} a: b");
  check("[$] $", "a: b", "[a: b] a: b");
}

CAF_TEST(JSON is recognized) {
  for (auto* x :
       {"[]", "\n  {\"a\": 1}", " [{}, [-1.5e+3, null], \"\\u00e4\"]\n"})
    CAF_CHECK(std::string{content_type_of_body(x)} == "application/json");
  for (auto* x : {"[warn] full", "17", " "})
    CAF_CHECK(std::string{content_type_of_body(x)}.starts_with("text/plain"));
  for (auto* x : {"", "01", "1.", "1,2", "[1,]", "[}", "{1:2}", "{\"a\"}",
                  "\"a", "\"\\x\"", "\"\n\"", "[[]", "nulll"})
    CAF_CHECK(!is_json_value(x));
  CAF_CHECK(
    is_json_value(std::string(100'000, '[') + std::string(100'000, ']')));
}

CAF_TEST(a target with blanks or control characters is not sent) {
  for (auto* x : {"/s/w/a b", "/s/w/\r\nX:1", "/s/w/\x7f"})
    CAF_CHECK(!check_sendable(request(x, "").request()));
}

CAF_TEST(texts share a budget and their values) {
  auto lookups = 0;
  text_filler with{[&](auto) { return std::to_string(++lookups); }, 4};
  CAF_CHECK(with.fill("{{a}}{{a}}").value() == "11");
  CAF_CHECK(with.fill("{{a}}x").value() == "1x");
  CAF_CHECK(!with.fill("{{a}}"));
}
