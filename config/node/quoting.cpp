// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/quoting.hpp"

#include "runtime/text/utf8.hpp"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

namespace coppice {

namespace {

/// Word processors replace the first two by the last two.
constexpr std::array<quote_pair, 4> quotes{
  {{"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}}};

/// What a backslash escapes in the double quotes of a value.
constexpr std::string_view value_escapes = "\"\\";

} // namespace

// -- blanks -------------------------------------------------------------------

size_t blank_at_front(std::string_view text) {
  if (text.empty())
    return 0;
  if (text[0] == ' ' || text[0] == '\t' || text[0] == '\r')
    return 1;
  auto [point, size] = first_utf8(text);
  auto is_blank = point == 0xA0 || (point >= 0x2000 && point <= 0x200B)
                  || point == 0x202F || point == 0x3000 || point == 0xFEFF;
  return is_blank ? size : 0;
}

std::string_view trim(std::string_view text) {
  while (auto n = blank_at_front(text))
    text.remove_prefix(n);
  size_t end = 0;
  for (size_t i = 0; i < text.size();) {
    auto n = blank_at_front(text.substr(i));
    i += n == 0 ? 1 : n;
    if (n == 0)
      end = i;
  }
  return text.substr(0, end);
}

// -- quotes -------------------------------------------------------------------

const quote_pair* quote_at_front(std::string_view text) {
  for (auto& x : quotes)
    if (text.starts_with(x.open))
      return &x;
  return nullptr;
}

std::optional<quoted_text> read_quoted(std::string_view text,
                                       const quote_pair& x,
                                       std::string_view escapes) {
  quoted_text result;
  for (auto i = x.open.size(); i < text.size(); ++i) {
    auto is_escape = x.open == "\"" && text[i] == '\\' && i + 1 < text.size()
                     && escapes.find(text[i + 1]) != escapes.npos;
    if (is_escape && text[++i] == '\n')
      continue;
    if (!is_escape && text.substr(i).starts_with(x.close)) {
      result.size = i + x.close.size();
      return result;
    }
    result.text += text[i];
  }
  return std::nullopt;
}

size_t find_comment(std::string_view line) {
  auto behind_blank = true;
  auto may_quote = true;
  // After a quote that is never closed, all others are apostrophes, too.
  auto has_quotes = true;
  for (size_t i = 0; i < line.size();) {
    auto rest = line.substr(i);
    if (behind_blank && rest[0] == '#')
      return i;
    if (auto* x = may_quote && has_quotes ? quote_at_front(rest) : nullptr) {
      auto found = read_quoted(rest, *x, value_escapes);
      has_quotes = found.has_value();
      i += found ? found->size : x->open.size();
      behind_blank = may_quote = false;
      continue;
    }
    auto blank = blank_at_front(rest);
    behind_blank = blank > 0;
    may_quote = behind_blank || rest[0] == '=';
    i += behind_blank ? blank : 1;
  }
  return line.size();
}

std::string plain_value(std::string_view written) {
  auto* x = quote_at_front(written);
  auto found = x ? read_quoted(written, *x, value_escapes) : std::nullopt;
  return expand_home(found && found->size == written.size()
                       ? found->text
                       : std::string{written});
}

std::string home_folder() {
  if (auto* home = std::getenv("HOME"); home && *home)
    return home;
  auto* user = ::getpwuid(::getuid());
  return user ? user->pw_dir : "";
}

std::string expand_home(std::string path) {
  if (path.starts_with("~/"))
    path.replace(0, 1, home_folder());
  return path;
}

} // namespace coppice
