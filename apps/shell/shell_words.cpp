// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/shell/shell_words.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Splits a line, reading it from left to right.
class splitter {
public:
  explicit splitter(std::string_view line) : rest_(line) {}

  result<std::vector<shell_command>> run() {
    while (!rest_.empty())
      COPPICE_TRY(step(take()));
    end_command();
    return std::move(commands_);
  }

private:
  char take() {
    auto x = rest_.front();
    rest_.remove_prefix(1);
    return x;
  }

  result<> step(char x) {
    switch (x) {
      case ' ':
      case '\t':
      case '\r':
        end_word();
        return ok();
      case ';':
      case '\n':
        end_command();
        return ok();
      case '#':
        if (!in_word_) {
          rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
          return ok();
        }
        break;
      case '\'':
      case '"':
        return quoted(x);
      case '\\':
        if (rest_.empty())
          return ok();
        x = take();
        break;
      default:
        break;
    }
    add(x);
    return ok();
  }

  result<> quoted(char quote) {
    in_word_ = true;
    while (!rest_.empty()) {
      auto x = take();
      if (x == quote)
        return ok();
      auto is_escape = quote == '"' && x == '\\' && !rest_.empty()
                       && (rest_.front() == '"' || rest_.front() == '\\');
      add(is_escape ? take() : x);
    }
    return error{ec::invalid_argument,
                 std::string{"a quote ("} + quote + ") is not closed"};
  }

  void add(char x) {
    in_word_ = true;
    word_ += x;
  }

  void end_word() {
    if (std::exchange(in_word_, false))
      command_.push_back(std::exchange(word_, {}));
  }

  void end_command() {
    end_word();
    if (!command_.empty())
      commands_.push_back(std::exchange(command_, {}));
  }

  std::string_view rest_;
  std::string word_;
  bool in_word_ = false;
  shell_command command_;
  std::vector<shell_command> commands_;
};

} // namespace

result<std::vector<shell_command>> split_line(std::string_view line) {
  return splitter{line}.run();
}

} // namespace coppice
