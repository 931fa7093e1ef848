// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/quoting.hpp"

#include "config/node/values.hpp"
#include "runtime/name_rule.hpp"
#include "runtime/utf8.hpp"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <optional>
#include <utility>

namespace coppice {

namespace {

struct quote_pair {
  std::string_view open;
  std::string_view close;
};

/// Word processors replace the first two by the last two.
constexpr std::array<quote_pair, 4> quotes{
  {{"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}}};

/// Text between quotes.
struct quoted {
  std::string text;
  /// Size with both quotes.
  size_t size = 0;
};

/// Returns the quotes that *text* begins with, or null.
const quote_pair* quote_at_front(std::string_view text) {
  for (auto& x : quotes)
    if (text.starts_with(x.open))
      return &x;
  return nullptr;
}

/// Reads up to the closing quote; `nullopt` if there is none.
std::optional<quoted> read_quoted(std::string_view text, const quote_pair& x) {
  quoted result;
  for (auto i = x.open.size(); i < text.size(); ++i) {
    auto is_escape = x.open == "\"" && text[i] == '\\' && i + 1 < text.size()
                     && (text[i + 1] == '"' || text[i + 1] == '\\');
    if (is_escape)
      ++i;
    else if (text.substr(i).starts_with(x.close)) {
      result.size = i + x.close.size();
      return result;
    }
    result.text += text[i];
  }
  return std::nullopt;
}

/// Returns *word* in quotes, if it needs any.
std::string quote_word(const std::string& word) {
  if (is_name(word, word.size(), "_-./:=@%+,"))
    return word;
  if (word.find('\'') == std::string::npos)
    return "'" + word + "'";
  std::string out = "\"";
  for (size_t i = 0; i < word.size(); ++i) {
    // A backslash only needs another if it seems to escape what follows.
    auto next = i + 1 < word.size() ? word[i + 1] : '"';
    if (word[i] == '"' || (word[i] == '\\' && (next == '"' || next == '\\')))
      out += '\\';
    out += word[i];
  }
  return out + '"';
}

std::string home_folder() {
  if (auto* home = std::getenv("HOME"); home && *home)
    return home;
  auto* user = ::getpwuid(::getuid());
  return user ? user->pw_dir : "";
}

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
      auto found = read_quoted(rest, *x);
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
  auto found = x ? read_quoted(written, *x) : std::nullopt;
  return expand_home(found && found->size == written.size()
                       ? found->text
                       : std::string{written});
}

std::string expand_home(std::string path) {
  if (path.starts_with("~/"))
    path.replace(0, 1, home_folder());
  return path;
}

result<std::vector<std::string>> parse_words(std::string_view text) {
  std::vector<std::string> out;
  auto open = false;
  for (auto rest = text; !rest.empty();) {
    if (auto blank = blank_at_front(rest)) {
      open = false;
      rest.remove_prefix(blank);
      continue;
    }
    if (!std::exchange(open, true)) {
      out.emplace_back();
      if (rest.starts_with("~/")) {
        out.back() = home_folder();
        rest.remove_prefix(1);
      }
    }
    if (auto* x = quote_at_front(rest)) {
      auto found = read_quoted(rest, *x);
      if (!found)
        return refuse_value(text, "has a " + std::string{x->open}
                                    + " that is not closed");
      out.back() += found->text;
      rest.remove_prefix(found->size);
      continue;
    }
    if (rest[0] == '\\' && rest.size() > 1)
      rest.remove_prefix(1);
    out.back() += rest[0];
    rest.remove_prefix(1);
  }
  return out;
}

std::string join_words(const std::vector<std::string>& words) {
  std::string out;
  for (auto& word : words)
    out += (out.empty() ? "" : " ") + quote_word(word);
  return out;
}

} // namespace coppice
