// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_list.hpp"

#include "runtime/json/json_members.hpp"
#include "runtime/json/json_shape.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view item_line_ends = "\r\n";

error bad_list(std::string what) {
  return {ec::invalid_argument, std::move(what)};
}

result<> split_text_into_items(std::string_view text,
                               std::string_view separators, proto::Split& out) {
  while (!text.empty()) {
    auto item = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    if (!is_valid_utf8(item))
      return bad_list("the item " + in_quotes(item) + " is not valid UTF-8");
    // A line of blanks looks empty to the user, so it is skipped, too.
    auto blanks = separators == item_line_ends ? " \t" : "";
    if (item.find_first_not_of(blanks) != item.npos)
      out.add_items(std::string{item});
  }
  return ok();
}

/// Also accepts single quotes, as Python prints lists.
bool is_json_list(std::string_view x) {
  google::protobuf::ListValue list;
  return is_json_value(x)
         || google::protobuf::util::JsonStringToMessage(
              google::protobuf::StringPiece{x.data(), x.size()}, &list)
              .ok();
}

result<> read_json_items(std::string_view x, proto::Split& out) {
  COPPICE_TRY(check_json_depth(x));
  if (!is_json_list(x))
    return bad_list(in_quotes(x) + " is not a JSON list");
  for (auto& member : json_members(x)) {
    auto item = json_value_text(member.json);
    if (!item)
      return bad_list("the item " + in_quotes(member.json)
                      + " is not valid Unicode");
    out.add_items(std::move(*item));
  }
  return ok();
}

result<> parse_split_text(std::string_view text, proto::Split& out) {
  auto x = trim_json(text);
  if (x.starts_with('['))
    return read_json_items(x, out);
  if (x.find_first_not_of("0123456789") != x.npos) {
    // In a definition file, the closing quotes are often indented.
    auto last = text.find_last_not_of(" \t");
    return read_items(text[last] == '\n' ? text.substr(0, last + 1) : text,
                      out);
  }
  auto count = x.empty() ? 0 : parse_number<uint32_t>(x).value_or(UINT32_MAX);
  if (count > max_pieces)
    return bad_list("at most 10000000 pieces are allowed");
  out.set_count(count);
  return ok();
}

} // namespace

result<> read_items(std::string_view text, proto::Split& out) {
  if (text.find('\0') == text.npos)
    return split_text_into_items(text, item_line_ends, out);
  using namespace std::string_view_literals;
  if (text.contains("\0\n\0"sv) || text.contains("\0\r\0"sv))
    return bad_list("the list has a line end between NUL bytes, as in UTF-16 "
                    "without a byte order mark; save it as UTF-8");
  // Programs such as echo add a line end.
  text = text.substr(0, text.find_last_not_of(item_line_ends) + 1);
  if (text.find_first_of(item_line_ends, text.rfind('\0')) != text.npos)
    return bad_list("the list has lines as well as NUL bytes; end each item "
                    "with a NUL byte, or none");
  return split_text_into_items(text, {"\0", 1}, out);
}

result<proto::Split> parse_split(std::string_view text) {
  proto::Split out;
  if (auto okay = parse_split_text(without_byte_order_mark(text), out); !okay)
    return bad_list("split: " + okay.error().message);
  return out;
}

} // namespace coppice
