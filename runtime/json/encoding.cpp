// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/encoding.hpp"

#include "runtime/json/json_syntax.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

namespace coppice {

namespace {

std::string for_json_string(std::string_view x) {
  constexpr std::string_view special = "\"\\\b\f\n\r\t";
  constexpr std::string_view letters = "\"\\bfnrt";
  std::string out;
  for (auto c : to_valid_utf8(x))
    if (auto i = special.find(c); i != std::string_view::npos)
      out += {'\\', letters[i]};
    else if (static_cast<unsigned char>(c) < ' ')
      out.append("\\u00").append(to_upper(to_hex({&c, 1})));
    else
      out += c;
  return out;
}

std::string for_json_value(std::string_view x) {
  return is_json_value(x) ? std::string{x} : '"' + for_json_string(x) + '"';
}

std::string for_json_elements(std::string_view x) {
  std::string out{x};
  return is_json_value('[' + out + ']') ? out : for_json_value(x);
}

std::optional<std::string> for_json_fragment(std::string_view x) {
  auto is_inert = x.find_first_of("\"'\\,:[]{}\r\n") == std::string_view::npos;
  if (is_inert || is_json_value(x))
    return std::string{x};
  return std::nullopt;
}

} // namespace

std::optional<std::string> encode_for(destination where,
                                      std::string_view value) {
  switch (where) {
    case destination::plain_text:
      return std::string{value};
    case destination::url:
      return percent_encode(value);
    case destination::url_path:
      return percent_encode(value, "._-~/");
    case destination::json_string:
      return for_json_string(value);
    case destination::json_value:
      return for_json_value(value);
    case destination::json_elements:
      return for_json_elements(value);
    case destination::json_fragment:
      return for_json_fragment(value);
    case destination::json_escape:
      break;
  }
  return std::nullopt;
}

} // namespace coppice
