// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/placeholders.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

std::string fill(std::string_view text) {
  auto find = [](std::string_view name) -> std::optional<std::string_view> {
    if (name == "piece")
      return "7";
    if (name == "item")
      return "{{piece}}";
    return std::nullopt;
  };
  auto filled = fill_in(text, find);
  return filled ? filled.value() : "unknown: " + filled.error().message;
}

} // namespace

CAF_TEST(names in braces are replaced once) {
  CAF_CHECK_EQUAL(fill("a{{piece}}b{{ piece }}"), "a7b7");
  CAF_CHECK_EQUAL(fill("{{item}}"), "{{piece}}");
  CAF_CHECK_EQUAL(fill(""), "");
}

CAF_TEST(all else in braces stays) {
  CAF_CHECK_EQUAL(fill("{{{{piece}}"), "{{piece}}");
  CAF_CHECK_EQUAL(fill("{{.Id}} {{json .}} {{}} {x} {{"),
                  "{{.Id}} {{json .}} {{}} {x} {{");
  CAF_CHECK_EQUAL(fill("{{a b {{piece}}"), "{{a b 7");
}

CAF_TEST(a name that is not known is named) {
  CAF_CHECK_EQUAL(fill("x {{peace}}"), "unknown: peace");
}
