// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/text_filler.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/request_body.hpp"
#include "runtime/fill/request_path.hpp"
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
  for_each_text(x, [&](const char* field, std::string& text) {
    if (!okay)
      return;
    if (auto filled = fill_field(field, text, which))
      text = std::move(filled.value());
    else
      okay = filled.error();
  });
  return okay;
}

result<std::string> text_filler::fill_field(std::string_view field,
                                            std::string_view text, pass which) {
  auto is_path = field == "request.path";
  auto parts = cut_at_placeholders(text, is_path);
  if (which == pass::piece)
    std::ranges::for_each(parts, keep_for_piece);

  auto where = field == "request.body"
                 ? destinations_in_body(parts)
                 : std::vector(parts.size(), is_path ? destination::url
                                                     : destination::plain_text);
  std::string out;
  std::vector<size_t> values;
  for (size_t i = 0; i < parts.size(); ++i) {
    auto next = expand(parts[i], where[i], which);
    if (!next)
      return next;
    spent_bytes_ += next.value().size();
    if (is_exhausted())
      return error{ec::invalid_argument,
                   "the texts have more than " + std::to_string(max_bytes_)
                     + " bytes once values are filled in; put large data into "
                       "a file and name it"};
    if (is_path && parts[i].is_name)
      values.push_back(out.size());
    for (size_t at = 0; parts[i].keeps_slashes && at < next.value().size();
         ++at)
      if (next.value()[at] == '/')
        values.push_back(out.size() + at + 1);
    out += next.value();
  }
  if (is_path)
    if (auto okay = check_dot_segments(out, values); !okay)
      return okay.error();
  return out;
}

result<std::string> text_filler::expand(const text_part& x, destination where,
                                        pass which) {
  auto is_first = which == pass::job;
  if (!x.is_name)
    return std::string{is_first ? x.source : x.text};
  auto is_of_job
    = has_item_job_ && (x.text == "item.result" || x.text == "item.state");
  if (is_first && is_piece_value(x.text) && !is_of_job)
    return "{{" + std::string{x.text} + (x.keeps_slashes ? ":path}}" : "}}");
  auto value = known_.find(x.text);
  if (value == known_.end()) {
    auto found = source_(x.text);
    if (!found)
      return found;
    value = known_.emplace(x.text, std::move(found.value())).first;
  }
  auto encoded = encode_for(x.keeps_slashes ? destination::url_path : where,
                            value->second);
  if (!encoded)
    return error{ec::invalid_argument,
                 "the value of " + in_quotes(x.source)
                   + " would change the structure of the JSON body; use it "
                     "inside a string, or as a whole value"};
  return is_first ? quote_braces(*encoded) : std::move(*encoded);
}

} // namespace coppice
