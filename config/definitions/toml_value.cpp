// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/toml_value.hpp"

#include "config/definitions/toml_library.hpp"
#include "config/definitions/toml_limits.hpp"
#include "runtime/text_decoder.hpp"
#include "runtime/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace coppice {

namespace {

// -- values -------------------------------------------------------------------

/// Returns a text that has all digits of *x*, and a point or an exponent.
std::string float_text(double x) {
  auto out = fmt::format("{}", x);
  return out.find_first_not_of("-0123456789") == out.npos ? out + ".0" : out;
}

std::string scalar_text(toml::node& x) {
  if (auto* text = x.as_string())
    return std::move(text->get());
  if (auto* integer = x.as_integer())
    return std::to_string(integer->get());
  if (auto* real = x.as_floating_point())
    return float_text(real->get());
  if (auto* flag = x.as_boolean())
    return flag->get() ? "true" : "false";
  std::ostringstream out;
  if (auto* date = x.as_date())
    out << date->get();
  else if (auto* time = x.as_time())
    out << time->get();
  else if (auto* both = x.as_date_time())
    out << both->get();
  return out.str();
}

toml_value take_value(toml::node& x) {
  toml_value out;
  out.line = x.source().begin.line;
  out.column = x.source().begin.column;
  if (auto* table = x.as_table()) {
    out.items.reserve(table->size());
    for (auto&& [key, y] : *table)
      out.items.emplace_back(take_value(y)).name = key.str();
  } else if (auto* array = x.as_array()) {
    out.what = toml_value::kind::array;
    out.items.reserve(array->size());
    for (auto& y : *array)
      out.items.push_back(take_value(y));
  } else {
    out.what
      = x.is_number() ? toml_value::kind::number : toml_value::kind::text;
    out.text = scalar_text(x);
  }
  return out;
}

// -- errors -------------------------------------------------------------------

size_t line_number_at(std::string_view text, size_t offset) {
  auto before = text.substr(0, offset);
  return static_cast<size_t>(std::count(before.begin(), before.end(), '\n'))
         + 1;
}

std::string_view nth_line(std::string_view text, size_t number) {
  for (; number > 1; --number)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find('\n'));
}

/// Returns the message of toml++, which may quote the file, as valid UTF-8.
std::string reason_of(const toml::parse_error& x) {
  constexpr std::string_view filler = "Error while parsing ";
  auto out = clean_utf8(x.description(), 200);
  if (out.find("string: ") != out.npos
      && out.find("other than TAB") != out.npos)
    return "a quote is not closed, or the text has a control character";
  return out.starts_with(filler) ? out.substr(filler.size()) : out;
}

/// Returns what to write instead of a line that is not TOML, if that is clear.
std::string hint_for(std::string_view line) {
  if (line.find("\u201C") != std::string::npos
      || line.find("\u201D") != std::string::npos)
    return "; it has typographic quotes, write \" instead";
  if (line.find("\u00A0") != std::string::npos)
    return "; it has a no-break space, type a normal one";
  auto begin = line.find_first_not_of(" \t");
  if (begin != std::string::npos && line[begin] == '['
      && line.find('/') != std::string::npos
      && line.find('"') == std::string::npos)
    return "; a name with a slash needs quotes, as in [trigger.\"ops/backup\"]";
  return "";
}

} // namespace

result<toml_value> parse_toml(std::string_view bytes, const std::string& file) {
  auto refuse = [&file](size_t line, const std::string& what) {
    return error{ec::invalid_argument,
                 file + ":" + std::to_string(line) + ": " + what};
  };
  auto text = decode_lines(bytes);
  if (auto at = first_invalid_utf8(text); at < text.size())
    return refuse(line_number_at(text, at),
                  "is not valid UTF-8; save the file as UTF-8");
  if (auto at = text.find('\0'); at < text.size())
    return refuse(line_number_at(text, at),
                  "has a NUL byte; save the file as UTF-8");
  if (auto excess = find_toml_excess(text))
    return refuse(line_number_at(text, excess->offset), excess->what);
  try {
    auto root = toml::parse(text);
    return take_value(root);
  } catch (const toml::parse_error& x) {
    auto line = x.source().begin.line;
    return refuse(line, "is not valid TOML: " + reason_of(x)
                          + hint_for(nth_line(text, line)));
  }
}

} // namespace coppice
