// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_syntax.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

constexpr std::string_view json_blanks = " \t\r\n";

/// Checks JSON syntax. Each `take` function consumes one element, and returns
/// whether that element was present.
class json_recognizer {
public:
  explicit json_recognizer(std::string_view text) : rest_(text) {
    // nop
  }

  bool take_all() {
    do {
      if (!take_leaf())
        return false;
      while (!closers_.empty() && take_punctuation(closers_.back()))
        closers_.pop_back();
    } while (!closers_.empty() && take_punctuation(','));
    return closers_.empty() && trim_json(rest_).empty();
  }

private:
  /// Descends to the next value that contains no others, and consumes it.
  bool take_leaf() {
    for (;;) {
      if (closers_.ends_with('}')
          && !(take_punctuation('"') && take_rest_of_string()
               && take_punctuation(':')))
        return false;
      auto is_list = take_punctuation('[');
      if (!is_list && !take_punctuation('{'))
        return take_scalar();
      auto closer = is_list ? ']' : '}';
      if (take_punctuation(closer))
        return true;
      closers_ += closer;
    }
  }

  bool take_scalar() {
    if (take_punctuation('"'))
      return take_rest_of_string();
    return take("true") || take("false") || take("null") || take_number();
  }

  bool take_number() {
    constexpr auto digits = "0123456789";
    take("-");
    if (!(take("0") || take_all_of(digits))
        || (take(".") && !take_all_of(digits)))
      return false;
    if (!take_one_of("eE"))
      return true;
    take_one_of("+-");
    return take_all_of(digits);
  }

  bool take_rest_of_string() {
    while (!rest_.empty() && static_cast<unsigned char>(rest_.front()) >= ' ') {
      if (take("\""))
        return true;
      if (!take("\\"))
        rest_.remove_prefix(1);
      else if (!take_escape())
        return false;
    }
    return false;
  }

  bool take_escape() {
    if (!take("u"))
      return take_one_of("\"\\/bfnrt");
    for (auto i = 0; i < 4; ++i)
      if (!take_one_of("0123456789abcdefABCDEF"))
        return false;
    return true;
  }

  bool take_punctuation(char c) {
    take_all_of(json_blanks);
    return take({&c, 1});
  }

  bool take(std::string_view word) {
    return skip(rest_.starts_with(word) ? word.size() : 0);
  }

  bool take_one_of(std::string_view of) {
    return skip(rest_.substr(0, 1).find_first_of(of) == 0 ? 1 : 0);
  }

  bool take_all_of(std::string_view of) {
    return skip(std::min(rest_.find_first_not_of(of), rest_.size()));
  }

  bool skip(size_t n) {
    rest_.remove_prefix(n);
    return n > 0;
  }

  std::string_view rest_;

  /// Closing marks of the open lists and objects.
  std::string closers_;
};

} // namespace

std::string_view trim_json(std::string_view x) {
  return trim(x, json_blanks);
}

bool is_json_value(std::string_view x) {
  return json_recognizer{x}.take_all();
}

} // namespace coppice
