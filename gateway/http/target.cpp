// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/target.hpp"

#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <ranges>

namespace coppice::http {

namespace {

error bad(const char* why) {
  return {ec::invalid_argument, why};
}

bool is_control(char c) {
  return static_cast<unsigned char>(c) < 0x20 || c == 0x7F;
}

result<query_list> parse_query(std::string_view text) {
  query_list xs;
  for (auto range : std::views::split(text, '&')) {
    std::string_view part{range.begin(), range.end()};
    if (part.empty())
      continue;
    auto equals = part.find('=');
    auto name = decode_component(part.substr(0, equals), true);
    auto value = decode_component(
      equals == std::string_view::npos ? "" : part.substr(equals + 1), true);
    if (!name || !value)
      return bad("the query is not percent-encoded UTF-8");
    xs.emplace_back(std::move(name.value()), std::move(value.value()));
  }
  return xs;
}

/// Removes scheme and host, which proxies may send.
std::string_view without_host(std::string_view text) {
  for (std::string_view scheme : {"http://", "https://"})
    if (text.starts_with(scheme)) {
      auto path = text.find('/', scheme.size());
      return path == std::string_view::npos ? "/" : text.substr(path);
    }
  return text;
}

} // namespace

result<std::string> decode_component(std::string_view text, bool plus) {
  auto x = percent_decode(text, plus ? ' ' : '+');
  if (x.has_stray_percent)
    return bad("a '%' is not followed by two hexadecimal digits");
  if (!is_valid_utf8(x.text) || std::ranges::any_of(x.text, is_control))
    return bad("it is not UTF-8, or has control characters");
  return std::move(x.text);
}

std::vector<std::string_view> split_path(std::string_view path) {
  return split(path.substr(path.starts_with('/') ? 1 : 0), '/');
}

result<target> parse_target(std::string_view text) {
  text = without_host(text);
  if (!text.starts_with('/'))
    return bad("the target of the request is not a path");
  auto mark = text.find('?');
  target x;
  for (auto segment : split_path(text.substr(0, mark))) {
    auto decoded = decode_component(segment, false);
    if (!decoded)
      return bad("the path is not percent-encoded UTF-8");
    x.segments.push_back(std::move(decoded.value()));
  }
  if (mark != std::string_view::npos)
    x.query = COPPICE_TRY(parse_query(text.substr(mark + 1)));
  return x;
}

} // namespace coppice::http
