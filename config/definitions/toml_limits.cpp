// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/toml_limits.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Returns the size of the string that *text* begins with, including quotes.
size_t toml_string_size(std::string_view text) {
  auto quote = text[0];
  auto is_long = text.starts_with(std::string(3, quote));
  auto mark = text.substr(0, is_long ? 3 : 1);
  auto at = mark.size();
  while (at < text.size() && !text.substr(at).starts_with(mark)) {
    if (text[at] == '\n' && !is_long)
      return at;
    at += text[at] == '\\' && quote == '"' ? 2 : 1;
  }
  // The content of a long string may end with quotes.
  return std::min(is_long ? text.find_first_not_of(quote, at) : at + 1,
                  text.size());
}

/// Returns the size of the first string, comment or other character.
size_t toml_token_size(std::string_view text) {
  if (text[0] == '"' || text[0] == '\'')
    return toml_string_size(text);
  return text[0] == '#' ? std::min(text.find('\n'), text.size()) : 1;
}

/// Estimates the depth and number of entries of a TOML text from its
/// punctuation, without parsing it.
class toml_meter {
public:
  void add(char c) {
    if (c == '[' || c == '{') {
      open(c);
    } else if ((c == ']' || c == '}') && !open_.empty()) {
      open_.pop_back();
      key_parts_ = 0;
    } else if (c == '=' || (c == ',' && open_.ends_with('['))) {
      ++entries_;
      key_parts_ = 0;
    } else if (c == ',' || (c == '\n' && open_.empty())) {
      key_parts_ = 1;
    } else if (c == '.' && key_parts_ > 0) {
      ++key_parts_;
      ++dots_;
    }
  }

  std::optional<std::string>
  describe_exceeded_limit(const toml_limits& limits) const {
    if (std::max(open_.size(), key_parts_) > limits.depth)
      return "is nested more than " + std::to_string(limits.depth)
             + " levels deep";
    if (entries_ > limits.entries)
      return "the file has more than " + std::to_string(limits.entries)
             + " keys, sections and list items; split it";
    if (dots_ > limits.dots)
      return "the file has more than " + std::to_string(limits.dots)
             + " dots in its keys and sections; split it";
    return std::nullopt;
  }

private:
  void open(char bracket) {
    if (bracket == '{')
      key_parts_ = 1;
    else if (key_parts_ > 0 && !open_.empty())
      ++dots_;
    else
      ++entries_;
    open_ += bracket;
  }

  /// Brackets and braces that are not closed yet.
  std::string open_;
  /// Number of dotted parts in the current key; 0 while in a value.
  size_t key_parts_ = 1;
  size_t entries_ = 0;
  size_t dots_ = 0;
};

} // namespace

std::optional<toml_excess> find_toml_excess(std::string_view text,
                                            const toml_limits& limits) {
  toml_meter meter;
  for (size_t at = 0; at < text.size();
       at += toml_token_size(text.substr(at))) {
    meter.add(text[at]);
    if (auto what = meter.describe_exceeded_limit(limits))
      return toml_excess{at, *what};
  }
  return std::nullopt;
}

} // namespace coppice
