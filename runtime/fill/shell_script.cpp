// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads just enough of the shell's grammar to know the quotes around each
// value. Where shells differ, or a full parser would be needed, the rest of the
// script accepts only plain words.

#include "runtime/fill/shell_script.hpp"

#include "runtime/fill/here_document.hpp"
#include "runtime/fill/nested_code_finder.hpp"
#include "runtime/fill/shell_value.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

/// Limits the recursion.
constexpr size_t max_shell_nesting = 64;

/// Each level doubles the backslashes of a value.
constexpr size_t max_backtick_nesting = 2;

bool is_one_of(char c, std::string_view all) {
  return all.find(c) != all.npos;
}

/// Returns whether *text* begins like `[KEY]=`, where bash evaluates the key.
bool begins_with_assigned_key(std::string_view text) {
  if (!text.starts_with('['))
    return false;
  text.remove_prefix(std::min(text.find_first_of("[]\n", 1), text.size()));
  return text.starts_with("]=") || text.starts_with("]+=");
}

/// Returns whether the value at *at* is compared as a number.
bool is_beside_number_test(std::string_view text, size_t at) {
  constexpr std::string_view gap = "\"' \t";
  constexpr std::array<std::string_view, 6> tests{"-eq", "-ne", "-lt",
                                                  "-le", "-gt", "-ge"};
  auto before = text.substr(0, at);
  before = before.substr(0, before.find_last_not_of(gap) + 1);
  auto after = text.substr(
    std::min(text.find_first_not_of(gap, at + 1), text.size()), 4);
  return std::ranges::any_of(tests, [&](auto x) {
    return before.ends_with(' ' + std::string{x})
           || after == std::string{x} + ' ';
  });
}

/// Returns whether *c* can put double quotes within double quotes, other than
/// through `$(...)`.
bool nests_quotes(shell_quotes around, char c) {
  return around == shell_quotes::quoted_default
           ? c == '"' || c == '`' || c == shell_value_mark
           : around == shell_quotes::double_quotes && c == '`';
}

class shell_scanner {
public:
  shell_scanner(std::string_view code,
                const std::vector<shell_script::value>& values)
    : values_(values),
      text_(code),
      has_case_(code.find("esac") != code.npos),
      has_arithmetic_(code.find("))") != code.npos) {
    // nop
  }

  result<std::vector<std::string>> run() {
    scan_commands(false);
    if (!okay_)
      return okay_.error();
    return std::move(out_);
  }

private:
  /// What holds within one list of commands, and not in those nested in it.
  struct command_list {
    shell_limit limit = shell_limit::any_value;
    /// Inside `[[ ... ]]`.
    bool is_in_test = false;
    /// Their lines begin after the next line end.
    std::vector<here_document> documents{};
    /// An outer list has such documents.
    bool is_before_document = false;
  };

  // -- commands ---------------------------------------------------------------

  /// @param is_closed The commands end with `)`.
  void scan_commands(bool is_closed) {
    nested_code_finder command;
    size_t parentheses = 0;
    while (has_more()) {
      if (skip(" ") || skip("\t") || skip("\\\n") || skip("<<<"))
        continue;
      if (skip("<<")) {
        scan_delimiter();
      } else if (skip(">&") || skip("<&")) {
        // Bash expands this word twice.
        skip_all(" \t");
        scan_word(shell_limit::plain_word);
      } else if (skip("<") || skip(">")) {
        continue;
      } else if (has_arithmetic_ && !list_.is_in_test && skip("((")) {
        scan_arithmetic();
      } else if (is_shell_separator(peek())) {
        auto c = text_[at_++];
        command = {};
        if (c == '\n')
          scan_documents();
        else if (c == '(')
          ++parentheses;
        else if (c == ')' && parentheses > 0)
          --parentheses;
        else if (c == ')' && is_closed)
          return;
      } else if (!skip_comment()) {
        auto word = scan_word(command.is_code(text_.substr(at_))
                                ? shell_limit::plain_word
                                : shell_limit::any_value);
        command.add(word);
        list_.is_in_test = word == "[[" || (list_.is_in_test && word != "]]");
        // The `)` of a pattern looks like the end of the commands.
        is_unsure_ |= is_closed && has_case_ && word == "case";
      }
    }
  }

  bool skip_comment() {
    if (peek() != '#')
      return false;
    // It may be part of a pattern, as in `@(a|#)`.
    is_unsure_ |= at_ > 0 && is_one_of(text_[at_ - 1], "(|)");
    scan_text(shell_quotes::comment, '\n');
    return true;
  }

  std::string_view scan_word(shell_limit limit) {
    auto begin = at_;
    list_.limit = limit;
    ++words_;
    while (has_more() && !is_shell_separator(peek())) {
      if (begins_with_assigned_key(text_.substr(at_))) {
        list_.limit = shell_limit::plain_word;
        scan_until(shell_quotes::none, ']');
        list_.limit = limit;
      } else {
        scan_part(shell_quotes::none);
      }
    }
    list_.limit = shell_limit::any_value;
    has_nested_quotes_ &= --words_ > 0;
    return text_.substr(begin, at_ - begin);
  }

  void scan_substitution(bool is_closed) {
    auto is_waiting = list_.is_before_document || !list_.documents.empty();
    auto outer = std::exchange(list_, {.is_before_document = is_waiting});
    ++substitutions_;
    scan_commands(is_closed);
    --substitutions_;
    is_unsure_ |= !list_.documents.empty();
    list_ = std::move(outer);
  }

  // -- parts of words ---------------------------------------------------------

  /// Scans one character, or the construct that it begins.
  void scan_part(shell_quotes around) {
    has_nested_quotes_ |= words_ > 0 && nests_quotes(around, peek());
    if (++nesting_ > max_shell_nesting)
      refuse("the shell script is nested too deeply to insert values");
    else if (peek() == shell_value_mark)
      put({around});
    else if (skip("\\"))
      scan_escaped({around, shell_limit::plain_word});
    else if (skip("$"))
      scan_expansion(around);
    else if (skip("`"))
      scan_backticks(around);
    else if (around != shell_quotes::document && skip("\""))
      scan_until(shell_quotes::double_quotes, '"');
    else if (around == shell_quotes::none && skip("'"))
      scan_single_quotes();
    else
      is_unsure_
        |= text_[at_++] == '\'' && around == shell_quotes::quoted_default;
    --nesting_;
  }

  void scan_until(shell_quotes around, char end) {
    while (has_more() && !skip({&end, 1}))
      scan_part(around);
  }

  /// Scans text in which nothing is special, and stops before *end*.
  void scan_text(shell_quotes around, char end) {
    while (has_more() && peek() != end)
      scan_escaped({around});
  }

  /// Takes one character, whatever it is, or one value.
  void scan_escaped(const shell_place& where) {
    if (peek() == shell_value_mark)
      put(where);
    else if (has_more())
      ++at_;
  }

  void scan_single_quotes() {
    scan_text(shell_quotes::single, '\'');
    skip("'");
  }

  void scan_dollar_quotes() {
    while (has_more() && !skip("'")) {
      auto is_escaped = skip("\\");
      is_unsure_ |= is_escaped && peek() == '\'';
      scan_escaped({shell_quotes::dollar_single, is_escaped
                                                   ? shell_limit::no_value
                                                   : shell_limit::any_value});
    }
  }

  /// Scans what follows a `$`.
  void scan_expansion(shell_quotes around) {
    if (peek() == shell_value_mark) {
      put({around, shell_limit::no_value});
    } else if (skip("((")) {
      scan_arithmetic();
    } else if (skip("(")) {
      scan_substitution(true);
    } else if (skip("{")) {
      scan_braces(around);
    } else if (around == shell_quotes::none && skip("'")) {
      scan_dollar_quotes();
    } else if (is_one_of(peek(), "$0123456789")) {
      ++at_;
    } else if (skip_name() && peek() == shell_value_mark) {
      put({.quotes = around, .follows_variable = true});
    } else {
      // `$[...]` is arithmetic only for bash.
      is_unsure_ |= text_[at_ - 1] == '$' && peek() == '[';
    }
  }

  void scan_braces(shell_quotes around) {
    // Some shells run `${ COMMAND; }`.
    is_unsure_ |= is_one_of(peek(), " \t\n|(");
    auto has_default
      = skip_name() && (skip(":-") || skip(":+") || skip("-") || skip("+"));
    auto outer = list_.limit;
    if (!has_default || around == shell_quotes::document)
      list_.limit = std::max(outer, shell_limit::plain_word);
    scan_until(around == shell_quotes::none ? around
                                            : shell_quotes::quoted_default,
               '}');
    list_.limit = outer;
  }

  /// Scans what follows `((`.
  void scan_arithmetic() {
    auto outer = std::exchange(list_.limit, shell_limit::number);
    for (size_t open = 1; has_more() && open > 0;) {
      is_unsure_ |= is_one_of(peek(), "'\"");
      if (skip("("))
        ++open;
      else if (skip(")"))
        --open;
      else
        scan_part(shell_quotes::document);
    }
    // Otherwise it was a subshell.
    is_unsure_ |= !skip(")");
    list_.limit = outer;
  }

  /// The shell removes one level of backslashes before it reads the commands.
  void scan_backticks(shell_quotes around) {
    auto was_unsure = is_unsure_;
    auto is_quoted = around == shell_quotes::double_quotes;
    is_unsure_ |= ++backticks_ > max_backtick_nesting || documents_ > 0
                  || around == shell_quotes::quoted_default;
    std::string commands;
    while (has_more() && !skip("`")) {
      if (skip("\\\n"))
        continue;
      if (skip("\\") && !is_one_of(peek(), is_quoted ? "\\`$\"" : "\\`$")) {
        is_unsure_ |= peek() == shell_value_mark;
        commands += '\\';
      }
      if (has_more())
        commands += text_[at_++];
    }
    auto first = out_.size();
    scan_apart(commands, [this] { scan_substitution(false); });
    for (auto i = first; i < out_.size(); ++i)
      out_[i] = with_backslashes(out_[i], "\\`");
    --backticks_;
    is_unsure_ = was_unsure;
  }

  // -- here-documents ---------------------------------------------------------

  void scan_delimiter() {
    auto strips_tabs = skip("-");
    skip_all(" \t");
    auto first = out_.size();
    auto word = scan_word(shell_limit::plain_word);
    auto& x
      = list_.documents.emplace_back(word, strips_tabs, substitutions_ > 0);
    // Beyond `\EOF` or `'EOF'`, some of the quotes may belong to the delimiter.
    auto quotes = word.size() - x.delimiter.size();
    is_unsure_ |= out_.size() > first || word.find_first_of("$`\n") != word.npos
                  || quotes > (word.find('\\') == word.npos ? 2U : 1U);
  }

  void scan_documents() {
    is_unsure_ |= list_.is_before_document;
    for (auto& x : std::exchange(list_.documents, {})) {
      auto rest = text_.substr(at_);
      auto end = x.find_end(rest).value_or(
        here_document::end_line{rest.size(), rest.size(), true});
      scan_document(x, rest.substr(0, end.begin));
      is_unsure_ |= !end.is_certain;
      auto stop = at_ + end.end;
      for (at_ += end.begin; has_more() && at_ < stop;)
        scan_escaped({shell_quotes::literal_document, shell_limit::plain_word});
    }
  }

  void scan_document(const here_document& x, std::string_view lines) {
    auto next = out_.size();
    ++documents_;
    scan_apart(lines, [&] {
      while (has_more())
        if (x.is_literal)
          scan_escaped({shell_quotes::literal_document});
        else
          scan_part(shell_quotes::document);
    });
    --documents_;
    if (!okay_)
      return;
    std::string filled;
    for (auto c : lines) {
      if (c != shell_value_mark) {
        filled += c;
        continue;
      }
      auto& text = out_[next++];
      if (x.strips_tabs
          && (text.find("\n\t") != text.npos
              || (text.starts_with('\t')
                  && (filled.empty() || is_one_of(filled.back(), "\n\t")))))
        refuse_value(next - 1, "would lose its tabs in the here-document of "
                               "the shell script; write << instead of <<-");
      filled += text;
    }
    if (x.find_end(filled))
      refuse("a value would end the here-document " + in_quotes(x.delimiter)
             + " of the shell script; pass the value in a variable");
  }

  // -- values -----------------------------------------------------------------

  void put(shell_place where) {
    where.limit = std::max(where.limit, list_.limit);
    if (list_.is_in_test && is_beside_number_test(text_, at_))
      where.limit = std::max(where.limit, shell_limit::number);
    ++at_;
    where.next = peek();
    auto index = out_.size();
    auto& value = values_[index].text;
    out_.emplace_back(1, shell_value_mark);
    if (!value)
      return;
    // Bash joins such lines before it sees the quotes.
    auto is_joined = documents_ > 0 && substitutions_ > 0
                     && value->find("\\\n") != value->npos;
    if (is_unsure_ || is_joined
        || (has_nested_quotes_ && value->find('{') != value->npos))
      where.limit = std::max(where.limit, shell_limit::plain_word);
    if (auto quoted = quote_shell_value(where, *value))
      out_.back() = std::move(quoted.value());
    else
      refuse_value(index, quoted.error().message);
  }

  void refuse_value(size_t index, const std::string& why) {
    refuse("the value of " + in_quotes(values_[index].source) + ' ' + why);
  }

  void refuse(const std::string& why) {
    if (okay_)
      okay_ = error{ec::invalid_argument, why};
  }

  // -- characters -------------------------------------------------------------

  /// Calls *scan* with *text* in the place of the script.
  void scan_apart(std::string_view text, const auto& scan) {
    auto outer = std::pair{std::exchange(text_, text), std::exchange(at_, 0)};
    scan();
    text_ = outer.first;
    at_ = outer.second;
  }

  bool has_more() const {
    return okay_ && at_ < text_.size();
  }

  char peek() const {
    return has_more() ? text_[at_] : ' ';
  }

  bool skip(std::string_view x) {
    auto is_next = text_.substr(at_).starts_with(x);
    at_ += is_next ? x.size() : 0;
    return is_next;
  }

  void skip_all(std::string_view letters) {
    at_ = std::min(text_.find_first_not_of(letters, at_), text_.size());
  }

  bool skip_name() {
    auto begin = at_;
    while (is_variable_letter(peek()))
      ++at_;
    return at_ > begin;
  }

  const std::vector<shell_script::value>& values_;

  std::string_view text_;
  size_t at_ = 0;

  /// The script has `esac`, and `))`, anywhere.
  bool has_case_;
  bool has_arithmetic_;

  command_list list_;

  /// How many of these are around the current place.
  size_t nesting_ = 0;
  size_t words_ = 0;
  size_t substitutions_ = 0;
  size_t backticks_ = 0;
  size_t documents_ = 0;

  /// The quotes around the current place are not certain.
  bool is_unsure_ = false;

  /// In the rest of this word, bash may expand `{a,b}` despite any quotes.
  bool has_nested_quotes_ = false;

  std::vector<std::string> out_;
  result<> okay_ = ok();
};

} // namespace

void shell_script::add_code(std::string_view text) {
  // The check of the payload refuses this byte later.
  std::ranges::replace_copy(text, std::back_inserter(code_), shell_value_mark,
                            '?');
}

void shell_script::add_value(const value& x) {
  code_ += shell_value_mark;
  values_.push_back(x);
}

result<std::vector<std::string>> shell_script::quote_values() const {
  if (values_.empty())
    return std::vector<std::string>{};
  return shell_scanner{code_, values_}.run();
}

} // namespace coppice
