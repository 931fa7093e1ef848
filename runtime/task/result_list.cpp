// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/result_list.hpp"

#include "runtime/text/strings.hpp"

namespace coppice {

namespace {

void append_text(std::string& out, std::string_view text) {
  out += '"';
  for (auto c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out += "\\u00" + to_hex({&c, 1});
    } else {
      out += c;
    }
  }
  out += '"';
}

} // namespace

void result_list::add(std::string_view result) {
  if (is_full())
    return;
  says_something_ |= !result.empty();
  if (text_.size() > 1)
    text_ += ',';
  append_text(text_, result);
}

std::string result_list::text() const {
  auto is_empty = text_.size() == 1;
  return is_full() || !(is_empty || says_something_) ? "" : text_ + ']';
}

} // namespace coppice
