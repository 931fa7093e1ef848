// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_tokens.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>

namespace coppice {

bool is_json_string(std::string_view token) {
  return token.starts_with('"') || token.starts_with('\'');
}

std::string_view take_json_token(std::string_view& rest) {
  rest.remove_prefix(
    std::min(rest.find_first_not_of(" \t\r\n\v\f"), rest.size()));
  size_t size = 1;
  if (is_json_string(rest)) {
    while (size < rest.size() && rest[size] != rest[0])
      size += rest[size] == '\\' ? 2 : 1;
    ++size;
  } else {
    size = std::max(size, rest.find_first_of(" \t\r\n\v\f[]{}:,\"'"));
  }
  auto token = rest.substr(0, size);
  rest.remove_prefix(token.size());
  return token;
}

std::string json_token_text(std::string_view token) {
  if (!is_json_string(token))
    return std::string{token};
  if (token.find('\\') == token.npos && token.back() == token.front())
    return std::string{token.substr(1, token.size() - 2)};
  google::protobuf::Value x;
  auto read
    = google::protobuf::util::JsonStringToMessage(std::string{token}, &x);
  return read.ok() ? x.string_value() : std::string{};
}

} // namespace coppice
