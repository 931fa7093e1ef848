// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/command_words.hpp"

#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// The characters that a backslash escapes inside double quotes.
constexpr std::string_view shell_escapes = "\"\\$`\n";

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
        append_to_word(found->text, found->size);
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
      append_to_word(home_folder(), 1);
  }

  void take_unquoted() {
    if (rest_[0] == '\\' && rest_.size() > 1)
      return append_to_word(rest_.substr(1, 1), 2);
    note(operator_at_front());
    auto size = std::max<size_t>(placeholder_at_front(rest_), 1);
    append_to_word(rest_.substr(0, size), size);
  }

  std::string_view operator_at_front() const {
    // As in `numpy>=2`; nobody redirects to a file whose name begins with `=`.
    if (rest_.starts_with(">=") || rest_.starts_with("<="))
      return "";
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
    if (out_.shell_operator.empty()
        || (out_.shell_operator == "\n" && !shell_operator.empty()))
      out_.shell_operator = shell_operator;
  }

  void append_to_word(std::string_view text, size_t source_size) {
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

result<command_line> parse_command_line(std::string_view text) {
  return word_scanner{text}.scan();
}

result<std::vector<std::string>> parse_words(std::string_view text) {
  auto line = COPPICE_TRY(parse_command_line(text));
  return std::move(line.words);
}

std::string join_words(const std::vector<std::string>& words) {
  return join(words, " ", quote_word);
}

} // namespace coppice
