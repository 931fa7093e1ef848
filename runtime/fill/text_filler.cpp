// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/text_filler.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/request_body.hpp"
#include "runtime/fill/request_path.hpp"
#include "runtime/fill/script_finder.hpp"
#include "runtime/fill/shell_script.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// For the second pass: turns *x* into literal text unless it is a placeholder
/// of a piece. The first pass has already encoded `{{brace}}`, and a stored job
/// may contain a date placeholder as literal text.
void keep_for_piece(text_part& x) {
  if (x.is_name && !is_piece_value(x.text))
    x = {x.source, x.text == "brace" ? "{" : x.source};
}

std::vector<text_part> parts_for_pass(std::string_view text, bool is_path,
                                      text_filler::pass which) {
  auto out = cut_at_placeholders(text, is_path);
  if (which == text_filler::pass::piece)
    std::ranges::for_each(out, keep_for_piece);
  return out;
}

/// Returns whether *parts* are one placeholder, and at most white space.
bool is_lone_placeholder(const std::vector<text_part>& parts) {
  return std::ranges::count_if(parts, &text_part::is_name) == 1
         && std::ranges::all_of(parts, [](auto& x) {
              return x.is_name
                     || x.text.find_first_not_of(" \t\r\n") == x.text.npos;
            });
}

/// Returns a placeholder for the second pass.
std::string piece_placeholder(const text_part& x) {
  std::string_view form = x.keeps_slashes ? ":path" : x.is_raw ? ":raw" : "";
  return "{{" + std::string{x.text}.append(form) + "}}";
}

} // namespace

text_filler::text_filler(source values, size_t max_bytes, bool has_item_job)
  : source_(std::move(values)),
    max_bytes_(max_bytes),
    has_item_job_(has_item_job) {
  // nop
}

result<std::string> text_filler::fill(std::string_view text) {
  return fill_field({}, text, pass::only);
}

result<std::string> text_filler::fill_json(std::string_view text) {
  return fill_field("request.body", text, pass::only);
}

result<> text_filler::fill_payload(proto::TaskSpec& x, pass which) {
  result<> okay = ok();
  script_finder scripts;
  for_each_text(x, [&](std::string_view field, std::string& text) {
    if (!okay)
      return;
    auto is_word = field == "exec.argv";
    if (auto filled = is_word && scripts.is_script(text)
                        ? fill_script(text, which)
                        : fill_field(field, text, which))
      text = std::move(filled.value());
    else
      okay = filled.error();
    if (is_word)
      scripts.add(text);
  });
  return okay;
}

result<std::string> text_filler::fill_field(std::string_view field,
                                            std::string_view text, pass which) {
  auto is_path = field == "request.path";
  auto parts = parts_for_pass(text, is_path, which);
  auto where = field == "request.body"
                 ? destinations_in_body(parts)
                 : std::vector(parts.size(), is_path ? destination::url
                                                     : destination::plain_text);
  std::string out;
  std::vector<size_t> values;
  for (size_t i = 0; i < parts.size(); ++i) {
    auto next = COPPICE_TRY(expand(parts[i], where[i], which));
    COPPICE_TRY(spend(next.size()));
    if (is_path && parts[i].is_name)
      values.push_back(out.size());
    for (size_t at = 0; parts[i].keeps_slashes && at < next.size(); ++at)
      if (next[at] == '/')
        values.push_back(out.size() + at + 1);
    out += next;
  }
  if (is_path)
    COPPICE_TRY(check_dot_segments(out, values));
  return out;
}

result<std::string> text_filler::fill_script(std::string_view text,
                                             pass which) {
  auto parts = parts_for_pass(text, false, which);
  if (is_lone_placeholder(parts))
    return fill_field({}, text, which);
  auto is_quoted = [&](const text_part& x) {
    return x.is_name && (!x.is_raw || is_left(x, which));
  };
  shell_script script;
  auto spent_before = spent_bytes_;
  for (auto& part : parts) {
    auto is_known = part.is_name && !is_left(part, which);
    auto value = COPPICE_TRY(is_known ? look_up(part.text) : part.text);
    COPPICE_TRY(spend(value.size()));
    if (!is_quoted(part))
      script.add_code(value);
    else if (is_known)
      script.add_value({part.source, value});
    else
      script.add_value({part.source, std::nullopt});
  }
  auto quoted = COPPICE_TRY(script.quote_values());
  // That has limited the work so far. What counts is the filled text.
  spent_bytes_ = spent_before;
  std::string out;
  auto next = quoted.begin();
  for (auto& part : parts) {
    auto* value = is_quoted(part) ? &*next++ : nullptr;
    auto filled = COPPICE_TRY(!value || is_left(part, which)
                                ? expand(part, destination::plain_text, which)
                              : which == pass::job ? quote_braces(*value)
                                                   : std::move(*value));
    COPPICE_TRY(spend(filled.size()));
    out += filled;
  }
  // Empty code beside an item must not make that item the whole script.
  if (which == pass::job
      && is_lone_placeholder(parts_for_pass(out, false, pass::piece)))
    out.insert(0, ":;");
  return out;
}

result<std::string> text_filler::expand(const text_part& x, destination where,
                                        pass which) {
  auto is_first = which == pass::job;
  if (!x.is_name)
    return std::string{is_first ? x.source : x.text};
  if (is_left(x, which))
    return piece_placeholder(x);
  auto value = COPPICE_TRY(look_up(x.text));
  auto encoded
    = encode_for(x.keeps_slashes ? destination::url_path : where, value);
  if (!encoded)
    return error{ec::invalid_argument,
                 "the value of " + in_quotes(x.source)
                   + " would change the structure of the JSON body; use it "
                     "inside a string, or as a whole value"};
  return is_first ? quote_braces(*encoded) : std::move(*encoded);
}

bool text_filler::is_left(const text_part& x, pass which) const {
  auto is_of_job
    = has_item_job_ && (x.text == "item.result" || x.text == "item.state");
  return which == pass::job && is_piece_value(x.text) && !is_of_job;
}

result<std::string_view> text_filler::look_up(std::string_view name) {
  auto value = known_.find(name);
  if (value == known_.end()) {
    auto found = COPPICE_TRY(source_(name));
    value = known_.emplace(name, std::move(found)).first;
  }
  return std::string_view{value->second};
}

result<> text_filler::spend(size_t bytes) {
  spent_bytes_ += bytes;
  if (!is_exhausted())
    return ok();
  return error{ec::invalid_argument,
               "the texts have more than " + std::to_string(max_bytes_)
                 + " bytes once values are filled in; put large data into a "
                   "file and name it"};
}

} // namespace coppice
