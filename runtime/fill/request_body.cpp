// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/request_body.hpp"

#include "runtime/json/json_syntax.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

/// Returns whether the author began the body with a bracket or a single brace.
bool begins_like_json(const std::vector<text_part>& parts) {
  for (auto& part : parts)
    if (auto x = trim_json(part.source); !x.empty())
      return x.starts_with('[') || (x.starts_with('{') && !x.starts_with("{{"));
  return false;
}

/// Returns the JSON context after the character *c*, given the one before it.
destination destination_after(destination now, char c) {
  using enum destination;
  if (now == json_string)
    return c == '"' ? json_value : c == '\\' ? json_escape : json_string;
  return now == json_escape || c == '"' ? json_string : json_value;
}

/// Returns the context of a placeholder outside of JSON strings, based on the
/// text on both sides of it.
/// @pre `at > 0`
destination destination_between(const std::vector<text_part>& parts,
                                size_t at) {
  auto left = trim_json(parts[at - 1].text);
  auto right = at + 1 < parts.size() ? trim_json(parts[at + 1].text) : "";
  if (left.ends_with('[') && right.starts_with(']'))
    return destination::json_elements;
  auto is_alone = !left.empty() && left.find_last_of("[{,:") == left.size() - 1
                  && right.find_first_of("]},:") == 0;
  return is_alone ? destination::json_value : destination::json_fragment;
}

/// Returns whether a body is plain text such as `[{{level}}] disk full`, rather
/// than a malformed JSON list.
bool is_prose(std::string_view sample) {
  auto x = trim_json(sample);
  return x.starts_with('[')
         && (!x.ends_with(']') || x.find('{') == std::string_view::npos);
}

} // namespace

std::vector<destination>
destinations_in_body(const std::vector<text_part>& parts) {
  using enum destination;
  std::vector<destination> out(parts.size(), plain_text);
  if (!begins_like_json(parts))
    return out;
  // The body with a dummy value in place of each placeholder.
  std::string sample;
  auto now = json_value;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (parts[i].is_name) {
      out[i] = now == json_value ? destination_between(parts, i) : now;
      sample += out[i] == json_value ? "\"\"" : "1111";
      continue;
    }
    sample += parts[i].text;
    for (auto c : parts[i].text)
      now = destination_after(now, c);
  }
  if (is_json_value(sample))
    return out;
  if (is_prose(sample))
    std::ranges::replace_if(
      out, [](auto x) { return x != json_string; }, plain_text);
  else
    std::ranges::replace(out, json_value, json_fragment);
  return out;
}

const char* content_type_of_body(std::string_view body) {
  auto x = trim_json(body);
  return x.starts_with('{') || (x.starts_with('[') && is_json_value(x))
           ? "application/json"
           : "text/plain; charset=utf-8";
}

} // namespace coppice
