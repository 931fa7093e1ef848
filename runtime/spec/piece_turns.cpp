// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/piece_turns.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <optional>

namespace coppice {

namespace {

constexpr size_t max_piece_name_bytes = 128;

/// Returns whether *text* has *name* as a whole word.
bool has_variable_name(std::string_view text, std::string_view name) {
  for (auto at = text.find(name); at != text.npos; at = text.find(name, at + 1))
    if (!is_name(text.substr(at + name.size(), 1), 1, "_"))
      return true;
  return false;
}

} // namespace

bool has_piece_turns(const proto::TaskSpec& x) {
  auto& split = x.split();
  return x.has_split()
         && (x.reuse() || !split.each().empty() || split.is_followed()
             || !split.piece_name().empty());
}

result<> check_piece_name(std::string_view name) {
  auto is_allowed = [](char c) {
    return static_cast<unsigned char>(c) >= 0x80
           || is_name({&c, 1}, 1, "._-+=@");
  };
  // A shell's `*` omits a name with a leading dot.
  if (!name.empty() && name.size() <= max_piece_name_bytes && name[0] != '.'
      && name[0] != '-' && std::ranges::all_of(name, is_allowed)
      && printable(name) == name)
    return ok();
  return error{
    ec::invalid_argument,
    in_quotes(clean_utf8(name, max_piece_name_bytes))
      + " cannot name a piece; use 1 to 128 bytes of letters, digits "
        "and ._-+=@, and do not begin with . or -"};
}

result<std::string> piece_name_of(const proto::Split& split, uint32_t number,
                                  std::string_view item) {
  std::string out;
  if (split.piece_name().empty())
    return out;
  std::optional<item_fields> fields;
  for (auto& part : cut_at_placeholders(split.piece_name())) {
    if (!part.is_name) {
      out += part.text;
    } else if (part.text.starts_with(item_field_prefix)) {
      auto found = (fields ? *fields : fields.emplace(item)).find(part.text);
      if (!found)
        return error{ec::invalid_argument, "the item " + found.error().message};
      out += found.value();
    } else {
      out += part.text == "item" ? std::string{item} : std::to_string(number);
    }
    if (out.size() > max_piece_name_bytes)
      break;
  }
  COPPICE_TRY(check_piece_name(out));
  return out;
}

void give_sources(
  proto::TaskSpec& piece,
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& sources) {
  if (piece.exec().files().inputs().empty())
    return;
  for (auto& input : *piece.mutable_exec()->mutable_files()->mutable_inputs())
    for (auto& source : sources)
      if (input.is_each() && input.job() == source.job())
        input.set_tree(source.tree());
}

bool gets_variable(const proto::TaskSpec& x, std::string_view name) {
  auto& exec = x.exec();
  auto has_name = [&](auto& text) { return has_variable_name(text, name); };
  return !x.reuse() || has_name(exec.script()) || has_name(exec.stdin())
         || std::ranges::any_of(exec.argv(), has_name)
         || std::any_of(exec.env().begin(), exec.env().end(), [&](auto& y) {
              return y.first == name || has_name(y.second);
            });
}

result<> check_reuse(const proto::TaskSpec& x) {
  if (x.reuse() && x.exec().files().outputs().empty())
    return bad_field("reuse",
                     "is only for a command or a script with 'output'");
  if (x.reuse()
      && !(x.exec().secrets().empty() && x.exec().private_env().empty()))
    return bad_field("reuse",
                     "cannot be used with 'secret', because a new value "
                     "would not make the job run again");
  return ok();
}

result<> check_name_template(const proto::TaskSpec& x) {
  constexpr auto field = "split.piece_name";
  auto& text = x.split().piece_name();
  auto has_value = false;
  for (auto& part : cut_at_placeholders(text)) {
    if (part.is_name && (!is_piece_value(part.text) || part.text == "pieces"))
      return bad_field(field,
                       "has " + in_quotes(part.source)
                         + "; it can use only item.COLUMN, item and piece");
    has_value = has_value || part.is_name;
  }
  if (!text.empty() && !has_value)
    return bad_field(field, "is the same for all pieces; write it like "
                            "\"{{item.sample}}\"");
  return check_text(field, text);
}

result<> check_outside_flow(const proto::TaskSpec& x) {
  auto& inputs = x.exec().files().inputs();
  if (x.reuse() || has_piece_turns(x)
      || std::ranges::any_of(inputs, &proto::FileInput::is_each))
    return bad_field(x.reuse()                        ? "reuse"
                     : x.split().piece_name().empty() ? "split.each"
                                                      : "split.piece_name",
                     "is only for the jobs of flows");
  if (!x.has_split() && std::ranges::any_of(inputs, &proto::FileInput::is_row))
    return bad_field("exec.files.inputs",
                     "has the files of rows, but the task has no table");
  return ok();
}

} // namespace coppice
