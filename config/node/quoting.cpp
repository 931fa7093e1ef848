// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/quoting.hpp"

#include "config/node/values.hpp"
#include "runtime/name_rule.hpp"
#include "runtime/spec/placeholders.hpp"
#include "runtime/utf8.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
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

/// What a backslash escapes in the double quotes of a value, and of a command.
constexpr std::string_view value_escapes = "\"\\";
constexpr std::string_view shell_escapes = "\"\\$`\n";

/// Reads up to the closing quote; `nullopt` if there is none.
std::optional<quoted> read_quoted(std::string_view text, const quote_pair& x,
                                  std::string_view escapes = value_escapes) {
  quoted result;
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
    if (word[i] == '"'
        || (word[i] == '\\' && shell_escapes.find(next) != shell_escapes.npos))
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

/// Returns the size of the placeholder or the `{{{{` that *text* begins with; 0
/// if there is none.
size_t placeholder_at_front(std::string_view text) {
  if (!text.starts_with("{{"))
    return 0;
  if (text.starts_with("{{{{"))
    return 4;
  auto end = std::min(text.find_first_of("{}", 2), text.size());
  auto part = cut_at_placeholders(text.substr(0, end + 2)).front();
  return part.is_name ? part.source.size() : 0;
}

/// Splits one command line.
class word_scanner {
public:
  explicit word_scanner(std::string_view text) : text_(text) {
    // Each line end becomes one line feed.
    for (size_t i = 0; i < text.size(); ++i)
      if (!text.substr(i).starts_with("\r\n"))
        lines_ += text[i];
    rest_ = lines_;
  }

  result<command_line> scan() {
    while (!rest_.empty()) {
      if (skip_space())
        continue;
      if (!std::exchange(is_in_word_, true))
        begin_word();
      if (auto* x = quote_at_front(rest_); !x)
        take_unquoted();
      else if (auto found = read_quoted(rest_, *x, shell_escapes))
        take(found->text, found->size);
      else
        return refuse_value(text_, "has a " + std::string{x->open}
                                     + " that is not closed");
    }
    return std::move(out_);
  }

private:
  bool skip_space() {
    if (rest_.starts_with("\\\n")) {
      rest_.remove_prefix(2);
      return true;
    }
    auto is_line_end = rest_[0] == '\n';
    auto size = is_line_end ? 1 : blank_at_front(rest_);
    has_ended_line_ |= is_line_end && !out_.words.empty();
    is_in_word_ &= size == 0;
    rest_.remove_prefix(size);
    return size > 0;
  }

  void begin_word() {
    if (has_ended_line_)
      note("\n");
    out_.words.emplace_back();
    if (rest_.starts_with("~/"))
      take(home_folder(), 1);
  }

  void take_unquoted() {
    if (rest_[0] == '\\' && rest_.size() > 1)
      return take(rest_.substr(1, 1), 2);
    note(operator_at_front());
    auto size = std::max<size_t>(placeholder_at_front(rest_), 1);
    take(rest_.substr(0, size), size);
  }

  std::string_view operator_at_front() const {
    for (std::string_view x : {"&&", "||", ">>", "$(", "|", ">", "<", "`"})
      if (rest_.starts_with(x))
        return x;
    // Within a word, these two are common in URLs and lists.
    auto next = rest_.substr(1);
    auto ends_word
      = next.empty() || next[0] == '\n' || blank_at_front(next) > 0;
    return ends_word && (rest_[0] == ';' || rest_[0] == '&')
             ? rest_.substr(0, 1)
             : "";
  }

  void note(std::string_view shell_operator) {
    if (out_.shell_operator.empty())
      out_.shell_operator = shell_operator;
  }

  void take(std::string_view text, size_t source_size) {
    out_.words.back() += text;
    rest_.remove_prefix(source_size);
  }

  std::string_view text_;
  std::string lines_;
  std::string_view rest_;
  bool is_in_word_ = false;
  bool has_ended_line_ = false;
  command_line out_;
};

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

// -- words --------------------------------------------------------------------

result<command_line> parse_command_line(std::string_view text) {
  return word_scanner{text}.scan();
}

result<std::vector<std::string>> parse_words(std::string_view text) {
  auto line = parse_command_line(text);
  if (!line)
    return line.error();
  return std::move(line.value().words);
}

std::string join_words(const std::vector<std::string>& words) {
  std::string out;
  for (auto& word : words)
    out += (out.empty() ? "" : " ") + quote_word(word);
  return out;
}

} // namespace coppice
