// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_members.hpp"

#include "runtime/json/encoding.hpp"
#include "runtime/json/json_tokens.hpp"

#include <utility>

namespace coppice {

namespace {

bool is_json_closer(std::string_view token) {
  return token == "]" || token == "}";
}

/// Converts a token to standard JSON: rewrites single quotes and bare keys, and
/// drops trailing commas.
std::string standard_json_token(std::string_view token, std::string_view next) {
  if (token == "," && is_json_closer(next))
    return {};
  if (token.starts_with('"') || (!is_json_string(token) && next != ":"))
    return std::string{token};
  auto text = encode_for(destination::json_string, json_token_text(token));
  return '"' + text.value_or("") + '"';
}

} // namespace

std::vector<json_member> json_members(std::string_view json) {
  std::vector<json_member> out;
  json_member member;
  size_t depth = 0;
  take_json_token(json);
  for (auto next = take_json_token(json); !next.empty();) {
    auto token = std::exchange(next, take_json_token(json));
    if (depth == 0 && (token == "," || is_json_closer(token))) {
      if (!member.json.empty())
        out.push_back(std::exchange(member, {}));
    } else if (depth == 0 && token == ":") {
      member.name = json_token_text(std::exchange(member.json, {}));
    } else {
      member.json += standard_json_token(token, next);
      if (token == "[" || token == "{")
        ++depth;
      else if (is_json_closer(token))
        --depth;
    }
  }
  return out;
}

std::optional<std::string> json_value_text(std::string_view json) {
  auto text = json_token_text(json);
  if (text.empty() && json != R"("")")
    return std::nullopt;
  return text;
}

} // namespace coppice
