// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_list.hpp"

#include "runtime/json/json_members.hpp"
#include "runtime/json/json_shape.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/text_decoder.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view list_byte_order_mark = "\xEF\xBB\xBF";

constexpr std::string_view item_line_ends = "\r\n";

error bad_list(std::string what) {
  return {ec::invalid_argument, std::move(what)};
}

/// Returns whether a list is UTF-16. Without a byte order mark, "a\0b\0" could
/// also be two NUL-terminated items, so a UTF-16 line end is required.
bool is_utf16_list(std::string_view x) {
  if (x.starts_with("\xFF\xFE") || x.starts_with("\xFE\xFF"))
    return true;
  if (x.empty() || x.size() % 2 != 0 || (x[0] == '\0') == (x[1] == '\0'))
    return false;
  size_t low = x[0] == '\0' ? 1 : 0;
  for (size_t i = 0; i < x.size(); i += 2)
    if (x[i + 1 - low] == '\0' && (x[i + low] == '\n' || x[i + low] == '\r'))
      return true;
  return false;
}

std::string_view without_list_bom(std::string_view x) {
  return x.substr(
    x.starts_with(list_byte_order_mark) ? list_byte_order_mark.size() : 0);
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
  if (auto okay = check_json_depth(x); !okay)
    return okay;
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
  auto x = trim_json(without_list_bom(text));
  if (x.starts_with('['))
    return read_json_items(x, out);
  if (x.find_first_not_of("0123456789") != x.npos) {
    // In a definition file, the closing quotes are often indented.
    auto last = text.find_last_not_of(" \t");
    return read_items(text[last] == '\n' ? text.substr(0, last + 1) : text,
                      out);
  }
  uint32_t count = 0;
  auto read = std::from_chars(x.data(), x.data() + x.size(), count);
  if (read.ec == std::errc::result_out_of_range || count > max_pieces)
    return bad_list("at most 10000000 pieces are allowed");
  out.set_count(count);
  return ok();
}

} // namespace

result<> read_items(std::string_view bytes, proto::Split& out) {
  auto decoded = is_utf16_list(bytes) ? decode_text(bytes)
                                      : std::string{without_list_bom(bytes)};
  std::string_view text = decoded;
  if (text.find('\0') == text.npos)
    return split_text_into_items(text, item_line_ends, out);
  // Programs such as echo add a line end.
  text = text.substr(0, text.find_last_not_of(item_line_ends) + 1);
  if (text.find_first_of(item_line_ends, text.rfind('\0')) != text.npos)
    return bad_list("the list has lines as well as NUL bytes; end each item "
                    "with a NUL byte, or none");
  return split_text_into_items(text, {"\0", 1}, out);
}

result<proto::Split> parse_split(std::string_view text) {
  proto::Split out;
  if (auto okay = parse_split_text(text, out); !okay)
    return bad_list("split: " + okay.error().message);
  return out;
}

} // namespace coppice
