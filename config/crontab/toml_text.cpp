// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/toml_text.hpp"

#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// TOML allows tabs, and no other control characters, outside of escapes.
bool is_control(char c) {
  return (static_cast<unsigned char>(c) < 0x20 && c != '\t') || c == '\x7F';
}

std::string escaped(std::string_view text) {
  std::string out = "\"";
  for (auto c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (is_control(c)) {
      out += "\\u00" + to_upper(to_hex({&c, 1}));
    } else {
      out += c;
    }
  }
  return out + '"';
}

} // namespace

std::string toml_string(std::string_view text) {
  auto has = [text](std::string_view x) {
    return text.find(x) != std::string_view::npos;
  };
  auto may_be_literal = (has("\"") || has("\\"))
                        && std::none_of(text.begin(), text.end(), is_control);
  if (may_be_literal && !has("'"))
    return "'" + std::string{text} + "'";
  if (may_be_literal && !has("'''") && text.front() != '\''
      && text.back() != '\'')
    return "'''" + std::string{text} + "'''";
  return escaped(text);
}

std::string toml_key(std::string_view name) {
  return is_name(name, name.size(), "_-") ? std::string{name} : escaped(name);
}

std::string toml_comment(std::string_view text) {
  std::string out = text.starts_with('#') ? "" : "# ";
  while (!text.empty()) {
    auto size = first_utf8(text).size;
    if (size == 0 || is_control(text[0])) {
      out += "\\x" + to_upper(to_hex(text.substr(0, 1)));
      size = 1;
    } else {
      out += text.substr(0, size);
    }
    text.remove_prefix(size);
  }
  return out + '\n';
}

} // namespace coppice
