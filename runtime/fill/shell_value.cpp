// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/shell_value.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <algorithm>

namespace coppice {

namespace {

/// Returns whether no shell splits or expands *value*.
bool is_plain_shell_word(std::string_view value) {
  return !value.empty() && std::ranges::all_of(value, [](char c) {
    return (c & 0x80) != 0 || is_name({&c, 1}, 1, "_-./:@%+,=");
  });
}

bool is_shell_number(std::string_view value) {
  value = trim(value, space_or_tab);
  if (value.starts_with('-') || value.starts_with('+'))
    value.remove_prefix(1);
  return is_name(value, value.size(), ".") && value[0] >= '0'
         && value[0] <= '9';
}

error unfit_shell_value(const std::string& why) {
  return {ec::invalid_argument, why};
}

error unquotable_shell_value() {
  return unfit_shell_value(
    "is not a plain word, and cannot be quoted at its place in the shell "
    "script; pass it in a variable, or add :raw to run it as code");
}

std::string for_single_quotes(std::string_view value) {
  return boost::replace_all_copy(std::string{value}, "'", R"('\'')");
}

result<std::string> quote_any_value(const shell_place& where,
                                    std::string_view value) {
  constexpr std::string_view special_in_quotes = "\\$`\"";
  switch (where.quotes) {
    case shell_quotes::none:
      // `=` can make an assignment, `,` a list in braces, and a number before
      // `>` a file descriptor.
      if (is_plain_shell_word(value) && value.find_first_of("=,") == value.npos
          && where.next != '<' && where.next != '>')
        return std::string{value};
      return '\'' + for_single_quotes(value) + '\'';
    case shell_quotes::single:
      return for_single_quotes(value);
    case shell_quotes::dollar_single:
      if (value.find_first_of("'\\") != value.npos)
        return unquotable_shell_value();
      break;
    case shell_quotes::double_quotes:
      return with_backslashes(value, special_in_quotes);
    case shell_quotes::quoted_default:
      if (!is_plain_shell_word(value))
        return '"' + with_backslashes(value, special_in_quotes) + '"';
      break;
    case shell_quotes::document:
      return with_backslashes(value, "\\$`");
    case shell_quotes::literal_document:
      break;
    case shell_quotes::comment:
      if (!is_plain_shell_word(value))
        return std::string{};
      break;
  }
  return std::string{value};
}

result<std::string> quote_within_limit(const shell_place& where,
                                       std::string_view value) {
  switch (where.limit) {
    case shell_limit::any_value:
      return quote_any_value(where, value);
    case shell_limit::plain_word:
      if (!is_plain_shell_word(value))
        return unquotable_shell_value();
      break;
    case shell_limit::number:
      if (!is_shell_number(value))
        return unfit_shell_value("is not a number, but the shell script "
                                 "calculates with it; add :raw for a formula");
      break;
    case shell_limit::no_value:
      return unfit_shell_value("directly follows $ or \\ in the shell script; "
                               "write \\$ or \\\\ for that character");
  }
  return std::string{value};
}

} // namespace

bool is_shell_separator(char c) {
  return std::string_view{" \t\n;&|()<>"}.find(c) != std::string_view::npos;
}

bool is_variable_letter(char c) {
  return is_name({&c, 1}, 1, "_");
}

result<std::string> quote_shell_value(const shell_place& where,
                                      std::string_view value) {
  auto out = quote_within_limit(where, value);
  if (!out || !where.follows_variable)
    return out;
  auto first = out.value().empty() ? where.next : out.value()[0];
  if (is_variable_letter(first) || first == shell_value_mark)
    return unfit_shell_value(
      "would change the name of the variable before it in the shell script; "
      "write ${NAME}, or add :raw to choose a variable");
  return out;
}

std::string with_backslashes(std::string_view text, std::string_view special) {
  std::string out;
  for (auto c : text) {
    if (special.find(c) != special.npos)
      out += '\\';
    out += c;
  }
  return out;
}

} // namespace coppice
