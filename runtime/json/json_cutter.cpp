// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_cutter.hpp"

#include <utility>

namespace coppice {

namespace {

bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool ends_with_bracket(const std::string& text) {
  auto last = text.find_last_not_of(" \t\r,");
  return last != std::string::npos && text[last] == ']';
}

} // namespace

void json_cutter::append(std::string_view piece, std::vector<item>& out) {
  for (auto c : piece) {
    if (c == '\n') {
      end_line(out);
      ++line_;
      blank_ = true;
      continue;
    }
    add(c, out);
    blank_ = blank_ && is_blank(c);
  }
}

void json_cutter::finish(std::vector<item>& out) {
  end_line(out);
  if (!item_.text.empty())
    cut(out);
  // An unclosed list: part of the file may be missing.
  if (list_ != 0)
    out.push_back({list_, "["});
}

void json_cutter::add(char c, std::vector<item>& out) {
  switch (state_) {
    case state::outside:
      return add_outside(c);
    case state::object:
      return add_to_object(c, out);
    case state::string:
      if (c == '\\')
        state_ = state::escape;
      else if (c == '"')
        state_ = state::object;
      break;
    case state::escape:
      state_ = state::string;
      break;
    case state::behind:
      return add_behind(c, out);
    case state::other:
      break;
    case state::debris:
      if (c == '{' || c == '[' || c == ']')
        return add_outside(c);
      if (!is_blank(c))
        state_ = state::debris_line;
      return;
    case state::debris_line:
      return;
  }
  if (item_.text.size() < most_bytes)
    item_.text += c;
}

void json_cutter::add_outside(char c) {
  state_ = state::outside;
  if (is_blank(c) || c == ',')
    return;
  if (c == '[' && list_ == 0) {
    list_ = line_;
  } else if (c == ']' && list_ != 0) {
    list_ = 0;
  } else {
    item_ = {line_, {c}};
    state_ = c == '{' ? state::object : state::other;
    depth_ = 1;
    last_ = c;
  }
}

void json_cutter::add_to_object(char c, std::vector<item>& out) {
  if (c == '{' && blank_ && last_ != ':') {
    cut(out);
    return add_outside(c);
  }
  if (item_.text.size() < most_bytes)
    item_.text += c;
  if (is_blank(c))
    return;
  last_ = c;
  if (c == '"')
    state_ = state::string;
  else if (c == '{' || c == '[')
    ++depth_;
  else if ((c == '}' || c == ']') && --depth_ == 0)
    state_ = state::behind;
}

void json_cutter::add_behind(char c, std::vector<item>& out) {
  if (is_blank(c))
    return;
  if (c == ',' || c == '{' || (c == ']' && list_ != 0)) {
    cut(out);
    return add_outside(c);
  }
  item_.text += c;
  state_ = state::other;
}

void json_cutter::end_line(std::vector<item>& out) {
  switch (state_) {
    case state::object:
      if (item_.text.size() < most_bytes)
        item_.text += '\n';
      break;
    case state::string:
    case state::escape: {
      auto has_more = item_.line != line_;
      cut(out);
      state_ = has_more ? state::debris : state::outside;
      break;
    }
    case state::other:
      if (ends_with_bracket(item_.text))
        list_ = 0;
      cut(out);
      break;
    case state::behind:
      cut(out);
      break;
    case state::debris_line:
      state_ = state::debris;
      break;
    case state::outside:
    case state::debris:
      break;
  }
}

void json_cutter::cut(std::vector<item>& out) {
  out.push_back(std::exchange(item_, {}));
  state_ = state::outside;
}

} // namespace coppice
